/** An operator who does only what the engine recommends. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ORPCError } from '@orpc/server';
import { failureSchema } from '../../../../electron/contract/model/model.ts';
import type { Remedy } from '../../../../electron/contract/model/remedies.ts';
import { seatAt } from '../operator.ts';
import type { Order } from '../order.ts';
import { orderFor, remediesIn } from '../remedies.ts';
import type { Desk } from './desk.ts';
import type { Stage } from './stage.ts';

const MAX_COMMANDS = 8;
const SETTLE_MS = 8000;

interface Answer {
  readonly state: 'succeeded' | 'refused' | 'failed';
  readonly message?: string;
  readonly remedies?: readonly Remedy[] | undefined;
}

export const backupPathOf = ({ folder }: Stage) => join(folder, 'backup');

/** Goes on until the cluster is healthy and nothing is unfinished. Returns the commands and their answers. */
export async function followAdvice(desk: Desk, stage: Stage): Promise<Answer[]> {
  const backup = { path: backupPathOf(stage), orderedAtMs: 0 };
  const given: (Answer & { title: string })[] = [];
  const timesOf = ({ title }: Order) => given.filter((one) => one.title === title).length;
  for (;;) {
    await sleep(SETTLE_MS);
    const { found: cluster, hosts } = await desk.use(seatAt);
    assert(cluster);
    if (cluster.health.level === 'ok' && cluster.unfinished.length === 0) return given;
    const [next] = [...(given.at(-1)?.remedies ?? []), ...remediesIn(cluster)]
      .flatMap((remedy) => orderFor(remedy, { cluster, hosts, backup }) ?? [])
      .toSorted((one, other) => timesOf(one) - timesOf(other));
    const told = given.map(({ title, state, message }) => `${title}: ${message ?? state}`);
    assert(next && given.length < MAX_COMMANDS, [...told, cluster.health.detail].join('\n'));
    given.push({ title: next.title, ...(await give(desk, next)) });
  }
}

async function give(desk: Desk, order: Order): Promise<Answer> {
  try {
    const { refusals = [], remedies, run } = await desk.use(async (calls) => order.preview(await seatAt(calls)));
    if (refusals.length > 0) return { state: 'refused', message: refusals.join(' '), remedies };
    const begun = await desk.use(run);
    const ended = begun && (await desk.ended(Promise.resolve(begun)));
    if (ended?.failure?.kind === 'lossNotAccepted' && order.acceptingLoss) return await give(desk, order.acceptingLoss);
    return ended?.failure ? { ...ended.failure, state: 'failed' } : { state: 'succeeded', remedies: ended?.remedies };
  } catch (error) {
    if (!(error instanceof ORPCError)) throw error;
    return { ...failureSchema.parse(error.data), state: 'refused' };
  }
}
