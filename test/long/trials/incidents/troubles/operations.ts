/** Mishaps of daily operations: rollouts, clean-ups, hypervisors and switches. */
import { setTimeout as sleep } from 'node:timers/promises';
import { hostPaths } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { PEER_PORT, type TestbedNode } from '../testbed.ts';
import { restartedWith } from './files.ts';
import { filter } from './network.ts';
import { dataDirOf, type Heal, pidOf, repeating, type Setting, signal, systemctl, type Trouble } from './trouble.ts';

const placeOf = ({ nodeId }: TestbedNode) => hostPaths('system').node(nodeId);

async function restartedWithout(node: TestbedNode, path: string): Promise<Heal> {
  await restartedWith(node, `mv ${path} ${path}.kept`);
  return () => restartedWith(node, `rm -rf ${path}; mv ${path}.kept ${path}`);
}

const forEachPeer = ({ node, others }: Setting, command: (address: string) => string) =>
  node.host.root(others.map(({ host }) => command(host.address)).join(' && '));

export const operationTroubles = {
  /** The hypervisor suspends the whole machine. */
  frozenHost: {
    cause: 'paused',
    failsClient: true,
    make: ({ node: { host } }) => host.freeze().then(() => () => host.thaw()),
  },
  firewallRollout: {
    cause: 'linkCut',
    isEverywhere: true,
    failsClient: true,
    make: ({ testbed }) => filter([testbed.nodes, `tcp dport ${PEER_PORT} reject with tcp reset`]),
  },
  noRoute: {
    cause: 'linkCut',
    failsClient: true,
    make: async (setting) => {
      await forEachPeer(setting, (address) => `ip route add unreachable ${address}`);
      return () => forEachPeer(setting, (address) => `ip route del unreachable ${address}`);
    },
  },
  staleArp: {
    cause: 'linkCut',
    failsClient: true,
    make: async (setting) => {
      await forEachPeer(setting, (address) => `ip neigh replace ${address} lladdr 02:00:00:00:ff:ff dev eth0`);
      return () => forEachPeer(setting, (address) => `ip neigh del ${address} dev eth0`);
    },
  },
  flappingCable: {
    cause: 'linkCut',
    orCause: 'linkLossy',
    make: ({ node: { host } }) => {
      const flap = async () => {
        await host.cable('down');
        await sleep(4000);
        await host.cable('up');
      };
      return Promise.resolve(repeating(flap, 7000));
    },
  },
  pingBlocked: { cause: null, make: ({ testbed }) => filter([testbed.nodes, 'ip protocol icmp drop']) },
  /** A cloud volume has used up its credits. */
  throttledDisk: {
    cause: 'slowDisk',
    make: ({ node: { host } }) => host.disk.fail({ writeMs: 400 }).then(() => () => host.disk.fail({})),
  },
  abortLoop: {
    cause: 'failed',
    orCause: 'killed',
    make: ({ node }) => {
      const stop = repeating(() => signal(node, 'ABRT'), 5000);
      return Promise.resolve(() => stop().then(() => systemctl(node, 'start')));
    },
  },
  configCutShort: {
    cause: 'filesUnusable',
    orCause: 'failed',
    failsClient: true,
    make: async ({ node }) => {
      const { config } = placeOf(node);
      await restartedWith(node, `cp ${config} /root/config; truncate -s 100 ${config}`);
      return () => restartedWith(node, `cat /root/config > ${config}`);
    },
  },
  programDeleted: {
    cause: 'filesUnusable',
    orCause: 'failed',
    failsClient: true,
    make: ({ node }) => restartedWithout(node, placeOf(node).versionLinks.runtime),
  },
  /** A clean-up job takes the node's log for a folder of log files. */
  logCleanedUp: {
    cause: 'dataLost',
    failsClient: true,
    make: ({ node }) => restartedWithout(node, `${dataDirOf(node)}/log`),
  },
  /** `ulimit -f`: writes fail, and the disk is well. */
  fileSizeLimit: {
    cause: 'failed',
    orCause: 'filesUnusable',
    make: async ({ node }) => {
      const asNode = 'setpriv --reuid synod --regid synod --clear-groups';
      const limit = async () => node.host.root(`${asNode} prlimit --pid ${await pidOf(node)} --fsize=1024:`);
      await limit();
      const stop = repeating(limit, 2000);
      return () => stop().then(() => systemctl(node, 'restart'));
    },
  },
} as const satisfies Record<string, Trouble>;
