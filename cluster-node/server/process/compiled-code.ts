/**
 * Caches V8's compiled code for a node's next start. The shipped file holds the program inside a comment, which V8
 * skips, followed by this loader. If anything is wrong with the cache, the program is compiled from source.
 */
import { closeSync, constants, fstatSync, openSync, readFileSync } from 'node:fs';
import { rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { Script } from 'node:vm';
import { crc32 } from 'node:zlib';
import { nodeLayout } from '../../shared/contract/host/host-layout.ts';

/** The file begins with a CRC-32 of runtime, program and code. V8 itself compares only the program's length. */
const CRC_BYTES = 4;
const WRITABLE_BY_OTHERS = 0o022;

/** Stored on `globalThis`, because the loader and the program each have their own copy of this module. */
const shared = globalThis as { synodKeepCompiled?: (() => Promise<void>) | undefined };

/** Saves what has been compiled so far, once. Call it before a flag of V8 changes, or the next start rejects it. */
export async function saveCodeCache(): Promise<void> {
  const keep = shared.synodKeepCompiled;
  shared.synodKeepCompiled = undefined;
  await keep?.();
}

/** `argv` is the command line after the program. */
export function compileWithCodeCache(source: string, argv: readonly string[], filename: string): Script {
  const path = codePathOf(argv);
  if (path === null) return new Script(source, { filename });
  const seed = crc32(source, crc32(`${process.version} ${process.arch}`));
  const script = new Script(source, { filename, cachedData: readCode(path, seed) });
  if (script.cachedDataRejected !== false)
    shared.synodKeepCompiled = () => writeCode(path, seed, script.createCachedData());
  return script;
}

/** null for other commands, and for a configuration that the program will refuse. */
function codePathOf([command, option, configPath]: readonly string[]): string | null {
  if (command !== 'run' || option !== '--config' || configPath === undefined) return null;
  try {
    const { birthFile = nodeLayout.birth } = JSON.parse(readFileSync(configPath, 'utf8')) as { birthFile?: string };
    return join(dirname(resolve(dirname(configPath), birthFile)), nodeLayout.compiled);
  } catch {
    return null;
  }
}

function readCode(path: string, seed: number): Buffer | undefined {
  let file: number | null = null;
  try {
    file = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK | constants.O_NOFOLLOW);
    // Root may start a node by hand, and must not run code that the node's user has written.
    const { uid, mode } = fstatSync(file);
    if (uid !== process.geteuid?.() || (mode & WRITABLE_BY_OTHERS) !== 0) return undefined;
    const bytes = readFileSync(file);
    const code = bytes.subarray(CRC_BYTES);
    return bytes.readUInt32LE(0) === crc32(code, seed) ? code : undefined;
  } catch {
    return undefined;
  } finally {
    if (file !== null) closeSync(file);
  }
}

async function writeCode(path: string, seed: number, code: Buffer): Promise<void> {
  const crc = Buffer.alloc(CRC_BYTES);
  crc.writeUInt32LE(crc32(code, seed));
  const temporary = `${path}.tmp`;
  try {
    await rm(temporary, { force: true });
    await writeFile(temporary, [crc, code], { flag: 'wx', mode: 0o600 });
    await rename(temporary, path);
  } catch {
    await rm(temporary, { force: true }).catch(() => undefined);
  }
}
