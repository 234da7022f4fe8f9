/** `synod cluster list`: all clusters, one line each. */
import type { Command } from 'commander';
import type { ClusterView } from '../../contract/model.ts';
import { type GlobalOptions, printResult, withEngineToRead } from '../context.ts';
import { probedClusters } from '../observed.ts';
import { resolveStateDir } from '../state-dir.ts';
import { table } from '../table.ts';

export function addClusterListCommand(program: Command, cluster: Command): void {
  cluster
    .command('list')
    .description('list all clusters with nodes, leader and health')
    .action(async () => {
      const options = program.opts<GlobalOptions>();
      await withEngineToRead(resolveStateDir(options.state), async (client) => {
        const clusters = await probedClusters(client, undefined);
        printResult(options, { ok: true, clusters }, () =>
          clusters.length === 0
            ? 'No clusters yet.'
            : table(['cluster', 'nodes', 'leader', 'health'], clusters.map(row)),
        );
      });
    });
}

function row({ name, nodes, leader, quorum, health }: ClusterView): (string | number | null)[] {
  const leads = nodes.find(({ nodeId }) => nodeId === leader?.nodeId)?.name;
  return [name, nodes.length, leads ?? (quorum.tolerates === null ? null : 'none'), health.headline];
}
