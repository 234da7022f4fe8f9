/**
 * Applies a fix that a preflight offered. It repeats the check first, and runs only the exact commands that the
 * operator saw. The result comes from a last check, so it is known even if the end of the commands was not seen.
 */
import type { HostCheckFix, HostCheckResult } from '../../../../contract/changes/checks.ts';
import type { HostFixRequest } from '../../../../contract/changes/preflight.ts';
import type { Operation } from '../../../../contract/model/model.ts';
import type { HostContext } from '../../../hosts/registry/context.ts';
import { runRemoteScript } from '../../../hosts/ssh/run-script.ts';
import { SshError } from '../../../hosts/ssh/basics/ssh-error.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import type { OperationBody, OperationRun } from '../../../state/operations/operations.ts';
import { singleHostPreflight, runPreflight } from './preflight.ts';
import type { ChangeCalls } from '../../runner/change-calls.ts';

/** How the fix accesses the host. */
interface FixDeeds {
  /** Repeats the check. undefined: it could not be made. */
  readonly poll: () => Promise<HostCheckResult | undefined>;
  /** Runs the commands that were shown. Throws SshError. */
  readonly execute: () => Promise<unknown>;
}

export const hostFixCalls: ChangeCalls<HostFixRequest, HostContext> = {
  async preview(deps, request) {
    return { title: titleOf(deps, request), runs: request.commands, refusals: [], warnings: [] };
  },
  begin: async (deps, { order }) => beginHostFix(deps, order),
};

const titleOf = ({ hosts }: HostContext, { hostId, check }: HostFixRequest) =>
  `Fix on ${hosts.get(hostId).name}: ${check}`;

function beginHostFix(deps: HostContext, request: HostFixRequest): Operation {
  const { hostId, check, commands, peerPort = null, clientPort = null } = request;
  const { name: host } = deps.hosts.get(hostId);
  return deps.operations.begin({ kind: 'hostFix', title: titleOf(deps, request) }, (run) => {
    const { signal } = run;
    const poll = async () => {
      const { hosts } = await runPreflight(deps, { ...singleHostPreflight(hostId), peerPort, clientPort }, signal);
      return hosts[0]?.items.find((item) => item.check === check);
    };
    const execute = async () => {
      const root = await deps.privileges.root(hostId, signal);
      const shell = `set -e\n${commands.join('\n')}\n`;
      await runRemoteScript(root, { name: 'fix', effect: 'changes', shell }, { signal });
    };
    return runHostFix(run, { request, host, deeds: { poll, execute } });
  });
}

export async function runHostFix(
  run: Pick<OperationRun, 'announce' | 'step'>,
  { request, host, deeds }: { readonly request: HostFixRequest; readonly host: string; readonly deeds: FixDeeds },
): ReturnType<OperationBody> {
  const { hostId, check } = request;
  const step = (name: string) => ({ hostId, host, step: name });
  run.announce(['Check', 'Run', 'Check again'].map(step));
  await run.step(step('Check'), async () => {
    const found = await deeds.poll();
    refuseOther(found?.fix ?? null, request, host);
    return { state: 'succeeded', detail: found?.found ?? null };
  });
  const ran = await run.step(step('Run'), async () => {
    try {
      await deeds.execute();
      return { state: 'succeeded', detail: request.commands.join('; ') };
    } catch (error) {
      if (!(error instanceof SshError) || error.kind !== 'outcomeUnknown') throw error;
      return { state: 'unknown', detail: error.problem };
    }
  });
  const before = ran.state === 'unknown' ? 'The result of the commands is unknown' : 'The commands ran';
  const seen = await run.step(step('Check again'), async () => {
    const found = await deeds.poll();
    if (found === undefined || found.verdict === 'unknown')
      return { state: 'unknown', detail: found?.found ?? 'The check could not be run.' };
    if (found.verdict === 'pass') return { state: 'succeeded', detail: found.found };
    throw new FailureError({
      kind: 'notAsWanted',
      host,
      message: `${before}, but the result for ${check} is still ${found.verdict}: ${found.found}.`,
      nextStep: found.nextStep ?? 'Inspect the host.',
    });
  });
  if (seen.state === 'succeeded') return `${check} on ${host}: ${seen.detail}.`;
  const outcome = `${before}, and the current state of ${check} on ${host} is unknown. Check the host again.`;
  return { state: seen.state, outcome };
}

function refuseOther(offered: HostCheckFix | null, request: HostFixRequest, host: string): void {
  const isSame = offered?.fixId === request.fixId && offered.commands.join('\n') === request.commands.join('\n');
  if (isSame) return;
  throw new FailureError({
    kind: 'stale',
    host,
    message: offered
      ? `The commands for ${request.check} have changed since they were shown; nothing was run.`
      : `There is nothing to fix for ${request.check}; nothing was run.`,
    nextStep: 'Check the host again and review the fixes that are offered now.',
  });
}
