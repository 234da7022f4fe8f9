/** Clients of a cluster that an engine changes meanwhile. */
import { readFileSync } from 'node:fs';
import type { DemoCluster, DemoNode } from '../../../electron/cli/demo/endpoints.ts';
import { DemoWriter } from '../../../electron/cli/demo/writer.ts';
import { Load } from '../../fixtures/crash/load.ts';
import { expectRightAnswers } from '../../fixtures/crash/verdict.ts';
import { KvClient } from '../../fixtures/kv-client.ts';
import { DEADLINE_MS, until } from '../../fixtures/until.ts';

/** Few requests: the machine is there for the change. */
const PAUSE_MS = 100;
const WRITES_AROUND = 12;

export interface Written {
  readonly acknowledged: ReadonlyMap<string, string>;
  /** The longest time without an acknowledged write during the work. */
  readonly gapMs: number;
}

/** Writes unique keys through these nodes before, during and after the work. */
export async function whileWriting(nodes: readonly DemoNode[], work: () => Promise<void>): Promise<Written> {
  const clients = nodes.map((node) => node.client);
  const writer = new DemoWriter(clients, { pauseMs: PAUSE_MS }).start(3);
  try {
    await writer.progress(WRITES_AROUND, DEADLINE_MS);
    const beganAtMs = performance.now();
    await work();
    await writer.progress(WRITES_AROUND, DEADLINE_MS);
    return { acknowledged: writer.acknowledged, gapMs: writer.longestGapMs(beganAtMs) };
  } finally {
    await writer.stop();
  }
}

/** Clients read and change a few keys during the work. What they saw is judged afterwards, as in test/system/crash. */
export async function whileJudged<T>({ nodes, tls }: DemoCluster, work: () => Promise<T>): Promise<T> {
  if (tls === null) throw new Error('the cluster has no certificates');
  const read = (path: string) => readFileSync(path, 'utf8');
  const pair = { certificate: read(tls.cert), key: read(tls.key) };
  const connections = nodes.map(({ endpoint }) => new KvClient(endpoint, read(tls.ca), pair));
  const load = new Load(connections, { seed: 1, clients: 3, thinkMs: PAUSE_MS });
  let result: T;
  try {
    result = await work();
    await until('enough answers to judge', () => load.answered > 50);
  } finally {
    await load.stop();
  }
  expectRightAnswers(load);
  return result;
}
