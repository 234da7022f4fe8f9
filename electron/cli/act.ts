import type { Action } from '../contract/actions.ts';
import type { Operation } from '../contract/model.ts';
import type { EngineClient } from '../serve/engine-socket.ts';
import { agree, type Consent } from './consent.ts';
import { CommandFailure, note } from './context.ts';
import { follow } from './follow.ts';

/**
 * Previews an action, prints its warnings on stderr, runs it, and follows it to its end. If it would stop writes, asks
 * for confirmation first. Throws CommandFailure, or UsageError if nobody confirms.
 */
export async function act(client: EngineClient, action: Action, given: Consent): Promise<Operation> {
  const consequence = await client.actions.preview(action);
  for (const warning of consequence.warnings) note(`  note: ${warning}`);
  if (consequence.refusals.length > 0)
    throw new CommandFailure({
      kind: 'refused',
      message: consequence.refusals.join(' '),
      host: null,
      step: null,
      command: null,
      exitCode: null,
      stderr: null,
      nextStep: 'Nothing was changed. Resolve the reason, then run the command again.',
    });
  const { before, after } = consequence;
  if (before.writable !== false && after.writable !== true)
    await agree(given, {
      what: `Writes ${after.writable === null ? 'may stop' : 'stop'}.`,
      scriptsMay: consequence.words.tone !== 'fault' || action.kind === 'partition',
    });
  const { operationId } = await client.actions.run(action);
  return follow(client, operationId);
}
