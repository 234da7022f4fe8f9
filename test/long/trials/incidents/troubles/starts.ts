/** Nodes that do not come back from a restart, after public reports. */
import { CLIENT_PORT, PEER_PORT } from '../testbed.ts';
import { restartedWith } from './files.ts';
import { dataDirOf, repeating, systemctl, type Trouble } from './trouble.ts';

const KEPT = '/root/segment';
/** Ends when the ports are open, and leaves a child that holds them. */
const SQUATTER = `my @held = map { IO::Socket::INET->new(LocalPort => $_, Listen => 5, ReuseAddr => 1) or die $! } @ARGV; fork or sleep`;

export const startTroubles = {
  /** An impatient liveness probe restarted etcd again and again: https://github.com/gardener/etcd-druid/pull/424 */
  restartLoop: {
    cause: 'stopped',
    lastsMs: 15_000,
    make: ({ node }) => {
      const stop = repeating(() => systemctl(node, 'restart --no-block'), 1500);
      return Promise.resolve(() => stop().then(() => systemctl(node, 'start')));
    },
  },
  /** A watchdog kills each new process before it serves. */
  watchdog: {
    cause: 'killed',
    failsClient: true,
    lastsMs: 20_000,
    make: async ({ node }) => {
      const loop = `while sleep 0.2; do systemctl kill --kill-whom=main -s KILL ${node.unit} 2>/dev/null; done`;
      await node.host.root(`systemd-run -q --collect -u impatient sh -c '${loop}'`);
      return () => node.host.root('systemctl stop impatient');
    },
  },
  /** A forgotten second instance held etcd's port: https://github.com/etcd-io/etcd/issues/5688 */
  portsTaken: {
    cause: 'failed',
    failsClient: true,
    make: async ({ node }) => {
      await node.host.root('cat > /run/squatter.pl', { input: SQUATTER });
      const program = `perl -MIO::Socket::INET /run/squatter.pl ${PEER_PORT} ${CLIENT_PORT}`;
      await restartedWith(node, `systemd-run -q --collect -u squatter -p Type=forking ${program}`);
      return () => node.host.root('systemctl stop squatter').then(() => systemctl(node, 'start'));
    },
  },
  /** After a reboot the last entries of etcd's log were zeros: https://github.com/etcd-io/etcd/issues/11488 */
  logEndZeroed: {
    cause: 'dataLost',
    failsClient: true,
    make: async ({ node }) => {
      await restartedWith(
        node,
        `export LC_ALL=C; file=$(grep -la SYNR ${dataDirOf(node)}/log/*.log | tail -n 1)
        cp "$file" ${KEPT}; echo "$file" > ${KEPT}.path
        truncate -s "$(grep -abo SYNR "$file" | tail -n 100 | sed -n '1s/:.*//p')" "$file"; truncate -r ${KEPT} "$file"`,
      );
      return () => restartedWith(node, `cat ${KEPT} > "$(cat ${KEPT}.path)"; rm ${KEPT} ${KEPT}.path`);
    },
  },
} as const satisfies Record<string, Trouble>;
