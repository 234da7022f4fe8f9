/**
 * `synod-node salvage`, which the engine runs for a recovery: `survey` and `entries` on a host, `build` on its own
 * computer. None of them changes a data folder.
 */
import { writeFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { parseArgs } from 'node:util';
import { parseSlotRanges } from '../../../shared/contract/cluster/salvage.ts';
import { buildSalvagedSnapshotFile } from './build.ts';
import { encodeSalvagedEntries } from './entries.ts';
import { openSalvagedLog } from './salvaged-log.ts';
import { surveyDisk } from './survey.ts';

const text = { type: 'string' } as const;
const options = {
  data: text,
  state: text,
  slots: text,
  snapshot: text,
  'revision-bump': text,
  purpose: text,
  entries: { type: 'string', multiple: true },
  empty: text,
  'up-to': text,
  to: text,
} as const;

export async function runSalvageCommand(argv: readonly string[]): Promise<number> {
  const { values, positionals } = parseArgs({ args: [...argv], options, allowPositionals: true });
  const given = (name: 'data' | 'slots' | 'up-to' | 'to'): string => {
    const value = values[name];
    if (value === undefined) throw new Error(`--${name} is missing`);
    return value;
  };
  const source = () => ({ dataDir: given('data'), stateDir: values.state ?? null });
  yieldToNodes();
  switch (positionals.join(' ')) {
    case 'survey':
      return print([JSON.stringify(await surveyDisk(source()))]);
    case 'entries':
      return print(encodeSalvagedEntries(openSalvagedLog(source()), parseSlotRanges(given('slots'))));
    case 'build': {
      const { snapshot = null, empty = '', 'revision-bump': bump } = values;
      const entries = (values.entries ?? []).map((entry) => {
        const [slots = '', ...path] = entry.split(':');
        return { path: path.join(':'), slots: parseSlotRanges(slots) };
      });
      const revisionBump = bump === undefined ? undefined : Number(bump);
      const purpose = (['standby', 'recovery'] as const).find((one) => one === values.purpose);
      const order = { snapshot, entries, empty: parseSlotRanges(empty), upTo: Number(given('up-to')), to: given('to') };
      return print([JSON.stringify(await buildSalvagedSnapshotFile({ ...order, revisionBump, purpose }))]);
    }
    default:
      throw new Error('expected survey, entries or build');
  }
}

/** If memory runs out, the kernel must end this process and not a node, which may hold the last copy of its state. */
function yieldToNodes(): void {
  try {
    writeFileSync('/proc/self/oom_score_adj', '1000');
  } catch {
    // Only Linux has the file.
  }
}

async function print(output: Iterable<string | Buffer>): Promise<number> {
  await pipeline(Readable.from(output), process.stdout, { end: false });
  await new Promise((resolve) => process.stdout.write('', resolve));
  return 0;
}
