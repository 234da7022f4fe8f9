/** What the benchmark does to hosts. All of it is done from outside of Synod, so no record carries a label of it. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Random } from '../../../cluster-node/basics/random.ts';
import { Compare, Compare_CompareTarget, RequestOp } from '../../../cluster-node/contract/etcd/rpc.ts';
import { defaultSnapshotRule } from '../../../cluster-node/machine/snapshot-schedule.ts';
import { until } from '../../fixtures/until.ts';
import { startLoad, CLOCK_FILE, PEER_PORT, type TestbedNode } from './testbed.ts';

const MIB = 2 ** 20;

export interface Setting {
  readonly node: TestbedNode;
  readonly others: readonly TestbedNode[];
  readonly random: Random;
  /** Waits for as long as the incident should last. */
  readonly last: () => Promise<void>;
}

export interface Trouble {
  /** The true cause, by its name in the table of causes. */
  readonly cause: string;
  readonly isNoHostsFault?: true;
  /** Runs before the period that is asked about. */
  readonly prepare?: (setting: Setting) => Promise<void>;
  /** Makes the trouble and ends it. */
  readonly run: (setting: Setting) => Promise<unknown>;
}

const signal = ({ host, unit }: TestbedNode, name: string) =>
  host.root(`systemctl kill --kill-whom=main -s ${name} ${unit}`);
const pidOf = async ({ host, unit }: TestbedNode) =>
  (await host.root(`systemctl show --value -p MainPID ${unit}`)).trim();
const dataDirOf = ({ nodeId }: TestbedNode) => `/srv/data/synod/${nodeId}/data`;

/** A trouble that is switched on, lasts, and is switched off. */
function lasting(
  cause: string,
  on: (setting: Setting) => Promise<unknown>,
  off: (setting: Setting) => Promise<unknown>,
): Trouble {
  return {
    cause,
    run: (setting) =>
      on(setting)
        .then(setting.last)
        .then(() => off(setting)),
  };
}

/** Drops packets that reach the hosts. A packet dropped on its way out would be known to its sender at once. */
async function drop(hosts: readonly TestbedNode[], match: string): Promise<void> {
  const chain = 'add table inet bench; add chain inet bench in { type filter hook input priority 0; }';
  await Promise.all(hosts.map(({ host }) => host.root(`nft '${chain}; add rule inet bench in ${match} drop'`)));
}

function dropNothing({ node, others }: Setting): Promise<unknown> {
  return Promise.all(
    [node, ...others].map(({ host }) => host.root("nft 'add table inet bench; delete table inet bench'")),
  );
}

/** Writes through `node` until the shell command succeeds on `watched`. */
async function writeUntil(
  node: TestbedNode,
  load: Parameters<typeof startLoad>[1],
  goal: { watched: TestbedNode; command: string },
) {
  const stop = startLoad(node, load);
  await goal.watched.host.root(`until ${goal.command}; do sleep 0.2; done`, { timeoutMs: 90_000 }).finally(stop);
}

const logged = ({ unit }: TestbedNode, words: string) =>
  `journalctl -q -u ${unit} --since @${(Date.now() / 1000).toFixed(3)} | grep -q '${words}'`;

/** Writes so much that a snapshot is due at the next agreed slot, and stops shortly before that slot. */
async function approachSnapshot({ node }: Setting): Promise<void> {
  const { slotInterval, minBytes } = defaultSnapshotRule;
  const client = node.connect();
  const slotsLeft = async () => slotInterval - (Number((await client.status()).raftIndex) % slotInterval);
  const skip = (slots: number) => Promise.all(Array.from({ length: slots }, () => client.put('filler', '')));
  try {
    if ((await slotsLeft()) < slotInterval / 2) await skip(await slotsLeft());
    const sizes = await node.host.root(`find ${dataDirOf(node)} -name '*.snapshot' -printf '%s\\n'`);
    const dueBytes = Math.max(minBytes, ...sizes.split('\n').map((size) => Number(size) * 0.6));
    // A comparison that fails fills the log and not the state, which keeps later snapshots small.
    const compare = [
      Compare.create({
        key: Buffer.from('absent'),
        target: Compare_CompareTarget.VALUE,
        targetUnion: { $case: 'value', value: Buffer.alloc(MIB) },
      }),
    ];
    for (let mib = 0; mib * MIB <= dueBytes; mib++)
      await client.txn({
        compare,
        success: [],
        failure: [
          RequestOp.create({
            request: { $case: 'requestPut', value: { key: Buffer.from('filler'), value: Buffer.alloc(MIB / 8) } },
          }),
        ],
      });
    await skip(Math.max(0, (await slotsLeft()) - 350));
  } finally {
    client.close();
  }
}

export const troubles = {
  kill: { cause: 'killed', run: ({ node }) => signal(node, 'KILL').then(() => sleep(2000)) },
  stop: lasting(
    'stopped',
    ({ node }) => node.host.root(`systemctl stop ${node.unit}`),
    ({ node }) => node.host.root(`systemctl start ${node.unit}`),
  ),
  sigstop: lasting(
    'paused',
    ({ node }) => signal(node, 'STOP'),
    ({ node }) => signal(node, 'CONT'),
  ),
  starve: lasting(
    'cpuStarved',
    ({ node, random }) => node.host.limits.limitCpu(random.between(1, 1.5)),
    ({ node }) => node.host.limits.limitCpu(null),
  ),
  slowDisk: lasting(
    'slowDisk',
    ({ node, random }) => node.host.disk.fail({ flushMs: random.integer(80, 600) }),
    ({ node }) => node.host.disk.fail({}),
  ),
  // Each direction between two nodes is a connection of its own, to the receiver's peer port.
  oneWay: lasting(
    'linkCut',
    ({ node, others, random }) =>
      random.chance(0.5)
        ? drop([node], `tcp dport ${PEER_PORT}`)
        : drop(others, `ip saddr ${node.host.address} tcp dport ${PEER_PORT}`),
    dropNothing,
  ),
  lossy: lasting(
    'linkLossy',
    ({ node, others, random }) => {
      const some = `numgen random mod 100 < ${random.integer(15, 30)}`;
      const from = (nodes: readonly TestbedNode[]) =>
        `ip saddr { ${nodes.map(({ host }) => host.address).join()} } ${some}`;
      return Promise.all([drop([node], from(others)), drop(others, from([node]))]);
    },
    dropNothing,
  ),
  fullDisk: {
    cause: 'diskFull',
    // The log goes on until it has used up the segments that it prepared.
    prepare: async ({ node, others }) => {
      await node.host.root('cd /srv/data; fallocate -l $(($(df -B1 --output=avail . | tail -1) - 2000000)) .fill-0');
      await node.host.disk.fill();
      await writeUntil(
        others[0] ?? node,
        { writers: 1, restMs: 30, valueBytes: MIB / 2 },
        { watched: node, command: logged(node, 'no space left for the log') },
      );
    },
    run: ({ node, last }) => last().then(() => node.host.disk.free()),
  },
  reboot: { cause: 'hostRestarted', run: ({ node }) => node.host.cut().then(() => node.host.boot()) },
  outOfMemory: {
    cause: 'outOfMemory',
    run: async ({ node }) => {
      const pid = await pidOf(node);
      await node.host.limits.limitMemory(700 * MIB);
      // Another program takes the host's memory, and the kernel picks the node first.
      await node.host.root(`echo 1000 > /proc/${pid}/oom_score_adj`);
      await node.host.tryRoot('systemd-run -q --wait --collect dd if=/dev/zero of=/dev/null bs=800M count=1');
      await node.host.limits.limitMemory(null);
      await until('the kernel has killed the node', async () => (await pidOf(node)) !== pid);
    },
  },
  snapshot: {
    cause: 'snapshot',
    isNoHostsFault: true,
    prepare: approachSnapshot,
    run: ({ node }) =>
      writeUntil(
        node,
        { writers: 2, restMs: 10, valueBytes: 100 },
        { watched: node, command: logged(node, 'took a snapshot') },
      ),
  },
  burst: {
    cause: 'clientsLoad',
    isNoHostsFault: true,
    run: ({ node, random, last }) =>
      last().then(startLoad(node, { writers: random.integer(100, 400), restMs: 0, valueBytes: 64 })),
  },
  clockStep: {
    cause: 'clockStepped',
    run: async ({ node, random }) => {
      // Never before the true time, when the certificates were not valid yet.
      const before = Number(await node.host.root(`cat ${CLOCK_FILE}`));
      const step = random.integer(3, 900);
      const after = before >= step ? before - step : before + step;
      await node.host.root(
        `echo +${after} > ${CLOCK_FILE}.new; sync ${CLOCK_FILE}.new; mv ${CLOCK_FILE}.new ${CLOCK_FILE}`,
      );
      await sleep(3500);
    },
  },
} as const satisfies Record<string, Trouble>;
