/**
 * `npm run bench -- previous`: this tree beside the previous release, on ordinary work. It is the stage "comparison" of
 * `npm run test:release`, and takes about ten minutes on an idle machine. A ratio above 1 means that this tree is better.
 * A row is a regression if its whole interval lies below 0.9, and the exit code is then 1.
 *
 *   --only ROWS        names from the table, separated by commas
 *   --rounds N         (5)
 *   --scale FACTOR     multiplies sizes and durations (1); 0.05 shows quickly that every row runs
 */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { dist, root } from '../../fixtures/built.ts';
import { COMMIT_OF, PREVIOUS_RELEASE, releasedCommand } from '../../fixtures/released-bundle.ts';
import { reportResult } from '../../run/results/result.ts';
import { markdownOf } from '../etcd/results.ts';
import { rows as etcdRows } from '../etcd/rows.ts';
import { compareClusters } from '../etcd/suite.ts';
import { parseCount, parseScale, selectRows } from '../options.ts';
import { distantRow } from './distant.ts';
import { measureStatus, statusRow } from './status.ts';
import { judgeComparison } from './verdict.ts';

/** The first rows fill the wait of the idle rows. The busy row comes last, because nodes remember its delays. */
const nodeRows = [
  ...selectRows(etcdRows, 'sparse,single'),
  distantRow,
  ...selectRows(etcdRows, 'idle,idle-memory'),
  ...selectRows(etcdRows, 'busy-40'),
];

export async function benchPrevious(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      only: { type: 'string' },
      rounds: { type: 'string', default: '5' },
      scale: { type: 'string', default: '1' },
    },
  });
  const rows = selectRows([...nodeRows, statusRow], values.only);
  const size = { rounds: parseCount('rounds', values.rounds), scale: parseScale(values.scale) };
  const onNodes = nodeRows.filter((row) => rows.includes(row));
  const results = await compareClusters({
    scale: size.scale,
    ageMs: 0,
    rounds: onNodes.length > 0 ? size.rounds : 0,
    rows: onNodes,
    alone: true,
    beside: Object.keys(COMMIT_OF).slice(-1),
    out: join(root, 'node_modules/.cache/bench-previous.json'),
  });
  if (rows.includes(statusRow)) {
    const [own, previous = ''] = results.contestants;
    const builds = [
      { title: own, dist },
      { title: previous, dist: join(releasedCommand(PREVIOUS_RELEASE), '../..') },
    ];
    results.measurements.push(...(await measureStatus(builds, size)));
  }
  const verdict = judgeComparison(results, rows);
  process.stdout.write(`${markdownOf(results, rows)}${verdict.detail}\n`);
  if (verdict.outcome !== 'passed') process.exitCode = 1;
  await reportResult({ name: 'comparison', ...verdict });
}
