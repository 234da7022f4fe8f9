/** `synod cluster shared`: shows the operation lock and the last change, which the hosts store for all consoles. */
import type { Command } from 'commander';
import { hasMajorityAnswered, type SharedRecord } from '../../contract/adoption.ts';
import { type GlobalOptions, printResult, withEngine } from '../context.ts';
import { findCluster } from '../find.ts';
import { withHints } from '../hints.ts';
import { type Lines, labelled } from '../lines.ts';
import { resolveStateDir } from '../state-dir.ts';

export function addSharedCommand(program: Command, cluster: Command): void {
  cluster
    .command('shared')
    .argument('<cluster>')
    .description('show which console is changing the cluster, and whether this one knows the last change')
    .action(async (name: string) => {
      const options = program.opts<GlobalOptions>();
      await withEngine(resolveStateDir(options.state), async (client) => {
        const { clusterId } = findCluster(await client.fleet.get(), name);
        const shared = await client.clusters.shared({ clusterId });
        printResult(options, { ok: true, shared }, () => describe(shared));
      });
    });
}

function describe(shared: SharedRecord): Lines {
  const { behind, lock, record, hosts, unreached } = shared;
  const isKnown = hasMajorityAnswered(shared);
  const by = lock?.owner == null ? '' : ` by ${lock.owner.who}: "${lock.owner.title}"`;
  const noLock = isKnown
    ? 'no console is changing the cluster'
    : 'it is unknown whether a console is changing the cluster';
  const upToDate = isKnown ? 'this console is up to date' : 'it is unknown whether this console is up to date';
  return [
    lock === null ? noLock : `lock on ${lock.host}: ${lock.state}${by}, ${lock.leftSeconds} s left`,
    record === null
      ? 'no record was found'
      : `record ${record.sequence}: "${record.title}" by ${record.who} at ${new Date(record.startedAtUnixMs).toISOString()}: ${record.result}`,
    behind === null ? upToDate : [behind.message, labelled('  next: ', withHints(behind))],
    `${hosts - unreached.length} of ${hosts} hosts answered`,
    ...unreached,
  ];
}
