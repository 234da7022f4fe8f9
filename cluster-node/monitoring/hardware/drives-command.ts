/** `synod-node drives [FILE]`: reads SMART once, which needs root. It uses nothing that a node can write. */
import { parseArgs } from 'node:util';
import type { DriveReading } from '../../shared/contract/host/host-report.ts';
import { replaceFile } from '../../storage/files.ts';
import { readDrives } from './smart-reader.ts';

export async function runDrivesCommand(argv: readonly string[]): Promise<number> {
  const [to] = parseArgs({ args: [...argv], allowPositionals: true }).positionals;
  const reading: DriveReading = { ...(await readDrives()), atUnixMs: Date.now() };
  const text = `${JSON.stringify(reading)}\n`;
  if (to === undefined) await new Promise((resolve) => process.stdout.write(text, resolve));
  else await replaceFile(to, text, { mode: 0o640 });
  return 0;
}
