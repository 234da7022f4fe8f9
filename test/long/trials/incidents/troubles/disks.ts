/** Troubles of a node's disk. */
import type { DiskFaults } from '../../../../lab/data-disk.ts';
import { logMebibyte, logs } from './log.ts';
import { type Heal, repeating, type Setting, systemctl, type Trouble } from './trouble.ts';

const failing = ({ node: { host } }: Setting, faults: DiskFaults): Promise<Heal> =>
  host.disk.fail(faults).then(() => () => host.disk.fail({}));

/** The file system is checked at the next boot. */
async function repair({ node }: Setting): Promise<void> {
  await node.host.disk.fail({});
  await node.host.cut();
  await node.host.boot();
  await systemctl(node, 'start');
}

export const diskTroubles = {
  slowDisk: { cause: 'slowDisk', make: (setting) => failing(setting, { flushMs: setting.random.integer(80, 600) }) },
  /** Each sync completes, but after the client's timeout. */
  crawlingDisk: { cause: 'slowDisk', lastsMs: 25_000, make: (setting) => failing(setting, { flushMs: 3500 }) },
  hangingDisk: { cause: 'slowDisk', lastsMs: 13_000, make: (setting) => failing(setting, { stalled: true }) },
  readOnly: {
    cause: 'diskFailed',
    failsClient: true,
    make: (setting) => setting.node.host.disk.reportError().then(() => () => repair(setting)),
  },
  diskErrors: {
    cause: 'diskFailed',
    failsClient: true,
    make: (setting) => failing(setting, { writeErrorRatio: 1 }).then(() => () => repair(setting)),
  },
  fullDisk: {
    cause: 'diskFull',
    // The log goes on until it has used up the segments that it prepared.
    prepare: async ({ node, others }) => {
      await node.host.root('cd /srv/data; fallocate -l $(($(df -B1 --output=avail . | tail -1) - 2000000)) .fill-0');
      await node.host.disk.fill();
      const client = (others[0] ?? node).connect();
      const stop = repeating(() => logMebibyte(client), 50);
      await logs(node, 'no space left for the log').finally(() => stop().then(() => client.close()));
    },
    make: ({ node }) => Promise.resolve(() => node.host.disk.free()),
  },
} as const satisfies Record<string, Trouble>;
