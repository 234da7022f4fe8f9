/** A host needs the turn of each cluster that has a node on it. The console and the command on the host share this. */
import type { TurnRefusal, TurnResult, TurnWish } from './maintenance.ts';

/** The turn of one node's cluster. */
export interface NodeTurn {
  take(wish: TurnWish): Promise<TurnResult>;
  release(isForced: boolean, turnId?: string): Promise<TurnResult>;
}

export interface Patience {
  readonly waitMs: number;
  readonly nowMs: () => number;
  /** Should take a random time, so that hosts which have collided do not collide again. */
  readonly pause: (refusal: TurnRefusal) => Promise<void>;
}

/**
 * Takes all turns or none, so that two hosts never wait for each other. A turn stays if it was held before, or if
 * another command has extended it meanwhile.
 */
export async function takeTurns(turns: readonly NodeTurn[], wish: TurnWish): Promise<TurnResult> {
  const taken: { turn: NodeTurn; turnId: string | undefined }[] = [];
  for (const turn of turns) {
    const result = await turn.take(wish);
    if (result.kind !== 'done') {
      await Promise.all(taken.map((one) => one.turn.release(true, one.turnId)));
      return result;
    }
    if (result.isChanged) taken.push({ turn, turnId: result.turnId });
  }
  return { kind: 'done', isChanged: taken.length > 0 };
}

export async function releaseTurns(turns: readonly NodeTurn[], isForced: boolean): Promise<TurnResult> {
  const results = await Promise.all(turns.map((turn) => turn.release(isForced)));
  const isChanged = results.some((result) => result.kind === 'done' && result.isChanged);
  return results.find(({ kind }) => kind !== 'done') ?? { kind: 'done', isChanged };
}

/** Tries until it is done, the time is over, or waiting cannot help. */
export async function keepTrying(attempt: () => Promise<TurnResult>, patience: Patience): Promise<TurnResult> {
  const untilMs = patience.nowMs() + patience.waitMs;
  for (;;) {
    const result = await attempt();
    if (result.kind === 'done' || result.kind === 'tooFewVoters' || result.kind === 'tooOld') return result;
    if (patience.nowMs() >= untilMs) return result;
    await patience.pause(result);
  }
}
