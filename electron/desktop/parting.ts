/** The question before quitting while operations or the trial cluster still run. */
import type { MessageBoxOptions } from 'electron';
import type { EngineClient } from '../serve/engine-socket.ts';

export interface GoingOn {
  /** Titles of running operations, which stop with the engine. */
  readonly operations: readonly string[];
  /** Number of running hosts of the trial cluster on this computer. */
  readonly trialHosts: number;
}

export type Parting = 'stay' | 'leave' | 'removeTrial';

/** Quit without a question if the engine has not answered after this time. */
const ANSWER_WITHIN_MS = 5000;

/** Returns null when the engine does not answer. */
export async function whatGoesOn(client: EngineClient): Promise<GoingOn | null> {
  const silence = new Promise<null>((resolve) => setTimeout(() => resolve(null), ANSWER_WITHIN_MS));
  return await Promise.race([read(client).catch(() => null), silence]);
}

async function read(client: EngineClient): Promise<GoingOn> {
  const { operations, hosts } = await client.fleet.get();
  return {
    operations: operations.filter((operation) => operation.state === 'running').map((operation) => operation.title),
    trialHosts: hosts.filter((host) => host.origin === 'lab' && host.reachability.state === 'reachable').length,
  };
}

interface Question {
  readonly box: MessageBoxOptions;
  /** The choice behind each button. */
  readonly meanings: readonly Parting[];
}

/** Returns null when there is nothing to ask. */
export function partingQuestion({ operations, trialHosts }: GoingOn): Question | null {
  const [first, ...others] = operations;
  const trial = trialHosts === 0 ? '' : 'The trial cluster on this computer keeps running.';
  if (first !== undefined) {
    const count = others.length === 0 ? '' : ` and ${others.length} more`;
    return {
      box: box({
        message: `"${first}"${count} is still running.`,
        detail: `If you quit now, the operation is interrupted and its result will be unknown. ${trial || 'Your clusters keep running.'}`,
        buttons: ['Stay', 'Quit anyway'],
      }),
      meanings: ['stay', 'leave'],
    };
  }
  if (trialHosts === 0) return null;
  return {
    box: box({
      message: trial,
      detail:
        'If you keep the cluster, it will be available when you open Synod again. Removing it deletes its hosts and all their data.',
      buttons: ['Cancel', 'Remove it and quit', 'Keep it and quit'],
    }),
    meanings: ['stay', 'removeTrial', 'leave'],
  };
}

/** The first button cancels. With three buttons the last one is the default. */
function box(said: { message: string; detail: string; buttons: string[] }): MessageBoxOptions {
  const defaultId = said.buttons.length === 2 ? 0 : said.buttons.length - 1;
  return { ...said, type: 'question', title: 'Quit Synod', defaultId, cancelId: 0, noLink: true };
}
