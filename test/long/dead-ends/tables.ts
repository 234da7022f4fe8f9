/** What the search for dead ends combines. A new operation or bad state is one entry here. */
import { globSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expireCertificates } from '../../fixtures/engine/expired.ts';
import type { Bed } from './bed.ts';
import type { Cast, Part } from './cast.ts';

export interface Change {
  /** The command, without `synod`. FILE is a path for a backup, FOLDER an empty folder. */
  readonly command: (cast: Cast) => string;
  /** A command that runs first, while the cluster is well. */
  readonly before?: (cast: Cast) => string;
  /** It takes the data back to the time of `before`, so later writes may be gone. */
  readonly goesBack?: true;
  /** The cluster may be gone afterwards. */
  readonly destroys?: true;
}

export const changes: Readonly<Record<string, Change>> = {
  apply: {
    before: ({ otherHeartbeat }) => `cluster configure orders --heartbeat ${otherHeartbeat}`,
    command: () => 'cluster apply orders --yes --accept-outage',
  },
  restart: { command: () => 'cluster restart orders --yes' },
  add: { command: ({ spare }) => `cluster add-node orders ${spare} --yes --accept-outage` },
  remove: { command: ({ second }) => `cluster remove-node orders ${second.node} --yes --accept-outage` },
  replace: {
    command: ({ second, spare }) => `cluster replace-node orders ${second.node} ${spare} --yes --accept-outage`,
  },
  replaceInPlace: {
    command: ({ second }) => `cluster replace-node orders ${second.node} ${second.host} --yes --accept-outage`,
  },
  move: { command: ({ second }) => `cluster move-node orders ${second.node} --data-dir FOLDER --yes --accept-outage` },
  certificates: { command: () => 'cluster rotate-certificates orders --yes' },
  authority: { command: () => 'cluster rotate-certificates orders --authority --finish --yes' },
  restore: {
    before: () => 'cluster backup orders --to FILE --force',
    command: () => 'cluster restore FILE --into orders --confirm orders',
    goesBack: true,
  },
  recover: { command: () => 'cluster recover orders --confirm orders' },
  destroy: { command: () => 'cluster destroy orders --confirm orders', destroys: true },
};

/** Brings a healthy cluster into the state. */
export type BadState = (bed: Bed, cast: Cast) => Promise<unknown>;

const stop = async (bed: Bed, ...parts: Part[]) => {
  for (const { node } of parts) await bed.must(`node stop ${node} --cluster orders --yes`);
};

async function loseMajority(bed: Bed, { second, third }: Cast): Promise<void> {
  await stop(bed, third, second);
  for (const { node, host } of [second, third]) {
    for (const data of globSync(join(bed.hosts.homeOf(host), '.synod/nodes/*/data'))) rmSync(data, { recursive: true });
    await bed.run(`node start ${node} --cluster orders`);
  }
}

/** The nodes are killed, so that no connection between them outlasts the certificates. */
async function expire(bed: Bed): Promise<void> {
  const cluster = await bed.cluster();
  await bed.killEngine();
  await expireCertificates({ stateDir: bed.stateDir, cluster, homes: bed.hosts.homes }, 'clients');
  for (const { service } of cluster.nodes) if (service?.pid) process.kill(service.pid, 'SIGKILL');
  await bed.startEngine();
}

async function loseHost(bed: Bed, { third }: Cast): Promise<void> {
  await bed.killEngine();
  await bed.hosts.kill(third.host);
  await bed.startEngine();
}

export const states: Readonly<Record<string, BadState>> = {
  well: () => Promise.resolve(),
  nodeDown: (bed, { third }) => stop(bed, third),
  hostDead: loseHost,
  noQuorum: (bed, { first, third }) => stop(bed, third, first),
  majorityLost: loseMajority,
  quota: (bed) => bed.fill(),
  alarm: (bed) => bed.activateAlarm(),
  expired: expire,
  noKey: (bed, { first }) => bed.loseConsole(first.host),
};
