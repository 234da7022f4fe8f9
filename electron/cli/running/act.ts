import type { Action, ActionConsequence } from '../../contract/changes/actions.ts';
import type { Operation } from '../../contract/model/model.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { requireConsent, throwIfRefused, type ConsentOptions, printStepsBeforeConsent } from './consent.ts';
import { followOperation } from './follow.ts';
import { addNotes, withdrawNotes } from '../printing/report.ts';

/** Existing scripts rely on running these actions without `--yes`, even if they stop writes. */
const SCRIPTS_MAY = new Set<Action['kind']>([
  'nodeStart',
  'nodesStart',
  'nodeStop',
  'nodeRestart',
  'nodeKill',
  'failover',
  'partition',
  'heal',
  'healAll',
  'alarmsDisarm',
  'abandon',
]);

/** The warnings of these actions describe only the time while they run. */
const PASSING = new Set<Action['kind']>(['nodeRestart', 'nodeKill', 'clusterDestroy']);

/**
 * Previews an action, prints its warnings on stderr, runs it, and follows it to its end. Asks for confirmation first if
 * the action would stop writes. `shown`: the preview's `consent`, if the command has already asked for confirmation
 * itself. Throws CommandFailure, or UsageError if nobody confirms.
 */
export async function runAction(
  client: EngineClient,
  action: Action,
  given: ConsentOptions & {
    readonly shown?: ActionConsequence['consent'] | undefined;
    readonly why?: string | undefined;
  },
): Promise<Operation> {
  const consequence = await client.actions.preview(action);
  throwIfRefused(consequence);
  printStepsBeforeConsent(given, actionStepLines(consequence));
  // If there is nothing to do, the outcome says so.
  if (!consequence.isNoOp) addNotes(consequence.warnings);
  await agreeIfWritesStop(given, consequence, SCRIPTS_MAY.has(action.kind));
  const { operationId } = await client.actions.run({
    ...action,
    why: given.why,
    consent: given.shown ?? consequence.consent,
  });
  try {
    return await followOperation(client, operationId);
  } finally {
    if (PASSING.has(action.kind)) withdrawNotes(consequence.warnings);
  }
}

export function actionStepLines({ runs }: Pick<ActionConsequence, 'runs'>): string[] {
  return runs.map(({ host, what }) => `${host}: ${what}`);
}

/**
 * Runs actions one after the other. Pauses of several nodes are checked and confirmed together first, so that a refusal
 * leaves no node paused.
 */
export async function runActions(
  client: EngineClient,
  actions: readonly Action[],
  given: ConsentOptions & { readonly why?: string | undefined },
): Promise<Operation[]> {
  const pauses = actions.filter((action) => action.kind === 'pause');
  const [first, second] = pauses;
  let consent = given;
  if (first && second) {
    for (const pause of pauses) throwIfRefused(await client.actions.preview(pause));
    // A pause takes only one node, so preview a kill of all these nodes, which leaves the same quorum.
    const { clusterId, ttlMs } = first;
    const nodeIds = pauses.map(({ nodeId }) => nodeId);
    const together = await client.actions.preview({ kind: 'kill', clusterId, nodeIds, ttlMs });
    if (await agreeIfWritesStop(given, together, false)) consent = { yes: true, why: given.why };
  }
  const operations: Operation[] = [];
  for (const action of actions) operations.push(await runAction(client, action, consent));
  return operations;
}

/** Returns whether there was something to confirm. */
async function agreeIfWritesStop(
  given: ConsentOptions,
  { before, after }: ActionConsequence,
  scriptsMay: boolean,
): Promise<boolean> {
  if (before.writable === false || after.writable === true) return false;
  await requireConsent(given, {
    what: `Writes ${after.writable === null ? 'may stop' : 'stop'}.`,
    mode: scriptsMay ? 'warning' : 'question',
  });
  return true;
}
