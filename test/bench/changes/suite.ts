/**
 * `npm run bench -- changes`: the command line changes a cluster in the place `system` on three hosts of the lab (which
 * takes root), while etcd's Go client writes. After each change, every acknowledged write must be on every node that
 * serves, or be in the loss that the operator has accepted. The rows go to stdout, the commands' steps to stderr.
 *
 *   --only ROUND      whole: each command runs to its end
 *                     killed: each gets SIGKILL after a step, and is run again
 *                     abandoned: a restore and a recovery get SIGKILL, and are abandoned
 *   --json            for machines
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { makeStateDir } from '../../engine/engine-under-test.ts';
import { startLab } from '../../lab/lab.ts';
import { buildGoProgram } from '../go-program.ts';
import * as change from './changes.ts';
import { Operator } from './operator.ts';

type Round = (site: change.Site, ending: AsyncDisposableStack) => Promise<void>;

/** Each has a lab of its own, since a recovery leaves one node. */
const rounds: Readonly<Record<string, Round>> = {
  async whole(site, ending) {
    const cluster = await change.create(site, ending);
    await change.failover(cluster);
    await change.partitionAndHeal(cluster);
    await change.restoreAndUndo(cluster);
    await change.recover(cluster);
  },
  async killed(site, ending) {
    const cluster = await change.create(site, ending, 'Verify');
    await change.failover(cluster, 'Hand over');
    await change.partitionAndHeal(cluster, {
      partition: 'Set the deadline and cut the links',
      heal: 'End the fault and verify',
    });
    await change.restoreAndUndo(cluster, { restore: 'Stop node', undo: 'Verify' });
    await change.restoreAndUndo(cluster, { restore: 'Verify', undo: 'Begin the generation' });
    await change.recover(cluster, 'Begin the generation');
  },
  async abandoned(site, ending) {
    const cluster = await change.create(site, ending);
    await change.abandonRestore(cluster, 'Begin the generation');
    await change.abandonRecovery(cluster, 'Begin the generation');
  },
};

export async function benchChanges(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options: { only: { type: 'string' }, json: { type: 'boolean' } } });
  const chosen = Object.entries(rounds).filter(([name]) => name === (values.only ?? name));
  if (chosen.length === 0) throw Object.assign(new Error(`no round "${values.only}"`), { code: 'ERR_PARSE_ARGS' });
  const report = (row: change.Row) => {
    const figures = [row.acknowledged, row.missing, row.beyondConsent];
    process.stdout.write(values.json ? `${JSON.stringify(row)}\n` : formatRow(row.change, row.killedAfter, figures));
    if (row.beyondConsent > 0) process.exitCode = 1;
  };
  if (!values.json)
    process.stdout.write(formatRow('change', 'killed after', ['acknowledged', 'missing', 'beyond consent']));
  for (const [, round] of chosen) await play(round, report);
}

async function play(round: Round, report: change.Site['report']): Promise<void> {
  await using ending = new AsyncDisposableStack();
  const folder = ending.adopt(makeStateDir(), (path) => rmSync(path, { recursive: true, force: true }));
  const writerProgram = join(folder, 'writer');
  await buildGoProgram(join(import.meta.dirname, 'writer.go'), writerProgram);
  const lab = ending.use(await startLab({ hosts: Array.from({ length: 3 }, () => ({ dataDiskMiB: 2048 })) }));
  await lab.host(1).limits.weighLabAs(lab.hosts.length);
  const operator = new Operator(join(folder, 'state'));
  for (const { name, address, keyPath, fingerprints } of lab.hosts) {
    const login = ['--address', address, '--user', 'ops', '--key', keyPath, '--fingerprint', fingerprints[0] ?? ''];
    await operator.run(['host', 'add', name, ...login]);
  }
  await round({ lab, folder, writerProgram, operator, report }, ending);
}

function formatRow(name: string, killedAfter: string | null, figures: readonly (string | number)[]): string {
  const cells = figures.map((figure) => String(figure).padStart(16));
  return `${name.padEnd(20)}${(killedAfter ?? '-').padEnd(36)}${cells.join('')}\n`;
}
