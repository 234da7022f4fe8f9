/** A fault of one node, injected into several nodes. */
import { previewChange } from '../../contract/change-kinds.ts';
import type { Action } from '../../contract/changes/actions.ts';
import type { Operation } from '../../contract/model/model.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { type ChangeOptions, makeChange } from './change.ts';
import { throwIfRefused } from './consent.ts';
import { acceptRisks } from './risks.ts';

/**
 * Runs actions one after the other. Pauses of several nodes are checked and confirmed together first, so that a refusal
 * leaves no node paused.
 */
export async function runActions(
  client: EngineClient,
  actions: readonly Action[],
  given: ChangeOptions,
): Promise<Operation[]> {
  const pauses = actions.filter((action) => action.kind === 'pause');
  const [first, second] = pauses;
  let consent = given;
  if (first && second) {
    for (const pause of pauses) throwIfRefused(await previewChange(client, pause));
    // A pause takes only one node, so preview a kill of all these nodes, which leaves the same quorum.
    const { clusterId, ttlMs } = first;
    const nodeIds = pauses.map(({ nodeId }) => nodeId);
    const { risks = [] } = await previewChange(client, { kind: 'kill', clusterId, nodeIds, ttlMs });
    if ((await acceptRisks(given, { kind: 'pause', risks })).length > 0) consent = { yes: true, why: given.why };
  }
  const operations: Operation[] = [];
  for (const request of actions) operations.push((await makeChange(consent, client, { request })).operation);
  return operations;
}
