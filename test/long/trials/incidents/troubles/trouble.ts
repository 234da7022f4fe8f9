/** What the benchmark does to a cluster. It is done from outside of Synod, so no record carries a label of it. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Random } from '../../../../../cluster-node/shared/basics/random.ts';
import { DemoWriter } from '../../../../../electron/cli/demo/writer.ts';
import type { Testbed, TestbedNode } from '../testbed.ts';

export const MIB = 2 ** 20;
/** Time between `prepare` and `make`, in which the console may be closed. */
export const LEAD_MS = 1500;

export interface Setting {
  readonly testbed: Testbed;
  readonly node: TestbedNode;
  readonly others: readonly TestbedNode[];
  readonly random: Random;
}

export type Heal = () => Promise<unknown>;

export interface Trouble {
  /** The true cause, by its name in the table of causes. null: nothing is wrong with the cluster. */
  readonly cause: string | null;
  /** Another name that is just as true. */
  readonly orCause?: string;
  /** It is done to the whole cluster, and is no single host's fault. */
  readonly isEverywhere?: true;
  /** The client must fail for as long as it lasts. Otherwise the trouble was not made. */
  readonly failsClient?: true;
  /** How long it lasts after `make`, if that is not the seed's choice. */
  readonly lastsMs?: number;
  /** Runs before the period that is asked about. */
  readonly prepare?: (setting: Setting) => Promise<unknown>;
  /** Resolves when the trouble is there. */
  readonly make: (setting: Setting) => Promise<Heal>;
}

export const healsItself: Heal = () => Promise.resolve();

export const systemctl = ({ host, unit }: TestbedNode, verb: string) => host.root(`systemctl ${verb} ${unit}`);
export const signal = (node: TestbedNode, name: string) => systemctl(node, `kill --kill-whom=main -s ${name}`);
export const pidOf = async (node: TestbedNode) => (await systemctl(node, 'show --value -p MainPID')).trim();
export const dataDirOf = ({ nodeId }: TestbedNode) => `/srv/data/synod/${nodeId}/data`;

/** Makes the call again and again, whatever its outcome. Returns the function that ends that. */
export function repeating(call: () => Promise<unknown>, restMs: number): Heal {
  const ending = new AbortController();
  const calling = (async () => {
    while (!ending.signal.aborted) await Promise.allSettled([call(), sleep(restMs)]);
  })();
  return () => {
    ending.abort();
    return calling;
  };
}

/** Each writer changes a key of its own through this node. Returns the function that ends the load. */
export function startLoad(
  node: TestbedNode,
  { writers, restMs, valueBytes }: { readonly writers: number; readonly restMs: number; readonly valueBytes: number },
): Heal {
  const client = node.connect();
  const value = 'v'.repeat(valueBytes);
  const writer = new DemoWriter([client], { pauseMs: restMs, entryOf: (worker) => [`load/${worker}`, value] });
  writer.start(writers);
  return async () => {
    const stopped = writer.stop();
    client.close();
    await stopped;
  };
}

/** Deletes the keys with this prefix, and all history. */
export async function dropKeys({ testbed, node }: Setting, prefix: string): Promise<void> {
  // Keys stay in memory if they were deleted at the compacted revision itself.
  await testbed.etcdctl('del', '--prefix', prefix);
  await testbed.etcdctl('del', '--prefix', 'witness/');
  const client = node.connect();
  const { header } = await client.range({ key: Buffer.from(prefix) }).finally(() => client.close());
  await testbed.etcdctl('compact', String(header?.revision));
}
