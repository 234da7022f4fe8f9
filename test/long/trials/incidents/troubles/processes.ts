/** Troubles of a node's process and its host. */
import { runChange } from '../../../../../electron/contract/change-kinds.ts';
import { succeeded } from '../../../../fixtures/engine/engine-under-test.ts';
import { until } from '../../../../fixtures/until.ts';
import { CLOCK_FILE } from '../testbed.ts';
import { healsItself, MIB, pidOf, signal, systemctl, type Trouble } from './trouble.ts';

export const processTroubles = {
  kill: { cause: 'killed', lastsMs: 2000, make: ({ node }) => signal(node, 'KILL').then(() => healsItself) },
  stop: {
    cause: 'stopped',
    failsClient: true,
    make: ({ node }) => systemctl(node, 'stop').then(() => () => systemctl(node, 'start')),
  },
  sigstop: {
    cause: 'paused',
    failsClient: true,
    make: ({ node }) => signal(node, 'STOP').then(() => () => signal(node, 'CONT')),
  },
  /** No watchdog ends the freeze, as under the supervisor. */
  lastingFreeze: {
    cause: 'paused',
    failsClient: true,
    prepare: ({ node: { host, unit } }) =>
      host.root(
        `printf '[Service]\\nWatchdogSec=0\\n' > /etc/systemd/system/${unit}.d/watchdog.conf; systemctl daemon-reload; systemctl restart ${unit}; sleep 5`,
      ),
    make: ({ node }) => signal(node, 'STOP').then(() => () => signal(node, 'CONT')),
  },
  blip: {
    cause: 'paused',
    lastsMs: 1500,
    make: ({ node }) => signal(node, 'STOP').then(() => () => signal(node, 'CONT')),
  },
  starve: {
    cause: 'cpuStarved',
    make: ({ node: { host }, random }) =>
      host.limits.limitCpu(random.between(1, 1.5)).then(() => () => host.limits.limitCpu(null)),
  },
  /** The host is small, and another program takes nearly all of it. */
  neighbour: {
    cause: 'cpuStarved',
    make: async ({ node: { host } }) => {
      const program = 'sleep 1; for n in $(seq 40); do sha256sum /dev/zero & done; wait';
      const shown = await host.root(
        `systemd-run -q --collect -u neighbour sh -c '${program}'; systemctl show --value -p MainPID neighbour`,
      );
      const group = Number(shown);
      if (!(group > 1)) throw new Error(`the neighbour on ${host.name} did not start`);
      await host.limits.limitCpu(8);
      // Without the limit, it would starve the other hosts too.
      return () => host.root(`kill -KILL -- -${group}`).then(() => host.limits.limitCpu(null));
    },
  },
  powerCut: {
    cause: 'hostRestarted',
    failsClient: true,
    make: ({ node: { host } }) => host.cut().then(() => () => host.boot()),
  },
  outOfMemory: {
    cause: 'outOfMemory',
    lastsMs: 2000,
    make: async ({ node }) => {
      const pid = await pidOf(node);
      await node.host.limits.limitMemory(700 * MIB);
      // Another program takes the host's memory, and the kernel picks the node first.
      await node.host.root(`echo 1000 > /proc/${pid}/oom_score_adj`);
      await node.host.tryRoot('systemd-run -q --wait --collect dd if=/dev/zero of=/dev/null bs=800M count=1');
      await node.host.limits.limitMemory(null);
      await until('the kernel has killed the node', async () => (await pidOf(node)) !== pid);
      return healsItself;
    },
  },
  descriptors: {
    cause: 'outOfDescriptors',
    failsClient: true,
    make: async ({ node }) => {
      const limit = (count: number) =>
        node.host.root(
          `pid=$(systemctl show --value -p MainPID ${node.unit}); [ $pid = 0 ] || setpriv --reuid synod --regid synod --clear-groups prlimit --pid $pid --nofile=${count}:`,
        );
      await limit(16);
      return () => limit(4096).then(() => systemctl(node, 'start'));
    },
  },
  clockStep: {
    cause: 'clockStepped',
    lastsMs: 3500,
    make: async ({ node, random }) => {
      // Never before the true time, when the certificates were not valid yet.
      const before = Number(await node.host.root(`cat ${CLOCK_FILE}`));
      const step = random.integer(3, 900);
      const after = before >= step ? before - step : before + step;
      await node.host.root(
        `echo +${after} > ${CLOCK_FILE}.new; sync ${CLOCK_FILE}.new; mv ${CLOCK_FILE}.new ${CLOCK_FILE}`,
      );
      return healsItself;
    },
  },
  /** The one thing that is done through Synod: it must open no incident. */
  rollingRestart: {
    cause: 'stopped',
    isEverywhere: true,
    lastsMs: 0,
    make: async ({ testbed }) => {
      const client = await testbed.console();
      await succeeded(
        client,
        (await runChange(client, { kind: 'clusterRestart', clusterId: testbed.clusterId })).operationId,
      );
      return healsItself;
    },
  },
} as const satisfies Record<string, Trouble>;
