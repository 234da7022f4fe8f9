/** Reboots hosts one after another. It reaches them only through `hostOf`, so its tests cannot reboot anything. */

import { formatDuration, formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { rulesOfChange } from '../../../../contract/change-kinds.ts';
import type { RebootRequest } from '../../../../contract/changes/maintenance.ts';
import { type MachineIdentity, isSameOsInstallation } from '../../../state/computer/identity.ts';
import { FailureError, failureOf, isAbort } from '../../../state/failures/failure.ts';
import type { UnfinishedChange } from '../../../state/store/records.ts';
import { sha256 } from '../../install/host/inspect-host.ts';
import {
  type Change,
  type ReadOnlyChangeContext,
  type ChangeRunnerContext,
  type ChangeStep,
  type ChangeStepContext,
} from '../../runner/change.ts';
import { mapStepErrors } from '../../runner/outcomes.ts';
import type { MaintenanceLocks, MaintenanceLockWaitOptions } from './maintenance-locks.ts';

export interface RebootTarget {
  readonly hostId: string;
  readonly name: string;
  /** The host is a lab host that Synod created on this computer. */
  readonly isOfLab: boolean;
  readonly isInMaintenance: boolean;
  /** Warnings for a preview: the host has nodes that this console does not know, or it could not be asked. */
  remarks(): Promise<readonly string[]>;
  identify(): Promise<MachineIdentity>;
  /** Throws unless Synod has root there and can bring the nodes back. */
  check(): Promise<void>;
  /** The maintenance locks of all nodes on the host. */
  locks(): Promise<Pick<MaintenanceLocks, 'take' | 'release'>>;
  run(command: string, timeoutMs: number): Promise<void>;
  /** Does nothing unless the host still has this boot id. */
  reboot(bootId: string): Promise<void>;
  /** Starts the nodes that do not start with the host. */
  startNodes(): Promise<void>;
}

export interface RebootDeps extends ChangeRunnerContext {
  /** Contacts no host. Throws FailureError `notFound`. */
  readonly hostOf: (hostId: string, signal?: AbortSignal) => RebootTarget;
  readonly ownIdentity: () => MachineIdentity;
  /** Between two attempts to reach a host. */
  readonly pause: (signal: AbortSignal) => Promise<void>;
}

/** Progress expires, so that the next round of reboots does not skip the hosts that an old failed run completed. */
const CONTINUED_WITHIN_MS = 86_400_000;

/** Only a preview contacts the hosts in advance. A run contacts each host in that host's steps. */
type Order = RebootRequest & { readonly isPreview?: true };
type Progress = NonNullable<UnfinishedChange['progress']>;
type HostFacts = Pick<RebootTarget, 'hostId' | 'name' | 'isInMaintenance'> & { readonly remarks: readonly string[] };
type RebootStep = ChangeStep<ChangeStepContext<RebootDeps, null>>;

/** What a step on a host works with. */
interface OnHost extends MaintenanceLockWaitOptions {
  readonly deps: RebootDeps;
  readonly host: RebootTarget;
}

export const rebootChange: Change<Order, { hosts: HostFacts[]; before: Progress }, RebootDeps, null> = {
  name: 'reboot',
  observe: async (deps, order) => ({
    hosts: await Promise.all(
      [...new Set(order.hostIds)].map(async (hostId) => {
        const host = deps.hostOf(hostId);
        const remarks = order.isPreview ? await host.remarks() : [];
        return { hostId, name: host.name, isInMaintenance: host.isInMaintenance, remarks };
      }),
    ),
    before: progressOf(deps, order),
  }),
  plan(order, { hosts, before }) {
    const done = hosts.filter(({ hostId }) => before[hostId]?.isDone);
    // A host that holds the maintenance lock goes first, or the other hosts would wait for it forever.
    const rank = (host: HostFacts) => 2 * Number(host.hostId in before) + Number(host.isInMaintenance);
    const left = hosts.filter((host) => !done.includes(host)).sort((a, b) => rank(b) - rank(a));
    const progress = { ...before };
    const earlier = done.length === 0 ? '' : ` An earlier run had already rebooted ${namesOf(done)}.`;
    return {
      kind: 'hostReboot',
      title: `Reboot ${hosts.length > 5 ? `${hosts.length} hosts` : namesOf(hosts)}`,
      cluster: null,
      lock: 'ignore',
      touches: { reserves: order.hostIds, changes: ['nodes'] },
      roleToStop: rulesOfChange({ ...order, kind: 'hostReboot' }).role,
      warnings: left.flatMap(({ remarks }) => remarks),
      resume: { key: keyOf(order), progress },
      steps: [
        ...left.filter(({ hostId }) => !(hostId in before)).map((host) => stepsOn(host, order)('Check', check)),
        ...left.flatMap((host, at) => rebootOf(host, order, progress).map((step) => continued(step, left.slice(at)))),
      ],
      outcome: () => `Rebooted ${namesOf(hosts)}. All affected nodes have caught up.${earlier}`,
    };
  },
};

function progressOf({ store, clock }: ReadOnlyChangeContext<RebootDeps>, order: RebootRequest): Progress {
  const [stored] = store.listUnfinishedChanges(keyOf(order));
  return stored?.progress && clock() - stored.atUnixMs < CONTINUED_WITHIN_MS ? stored.progress : {};
}

const keyOf = ({ hostIds, command }: RebootRequest) =>
  sha256(JSON.stringify([[...new Set(hostIds)].toSorted(), command]));

const namesOf = (hosts: readonly HostFacts[]) => formatList(hosts.map(({ name }) => name));

/** Makes steps that are one row each. `action` returns the row's detail. */
function stepsOn({ hostId, name }: HostFacts, { waitMs }: RebootRequest) {
  return (title: string, action: (on: OnHost) => Promise<string> | Promise<void>): RebootStep => {
    const row = { hostId, host: name, step: title };
    return {
      id: 'onHost',
      title,
      says: `${name}: ${title.toLowerCase()}`,
      rows: [row],
      run: ({ deps, run }) =>
        run.step(row, async (report) => {
          const { signal } = run;
          const detail = await action({ deps, host: deps.hostOf(hostId, signal), report, waitMs, signal });
          return { state: 'succeeded', detail: detail ?? null };
        }),
    };
  };
}

async function check(on: OnHost): Promise<void> {
  bootIdOf(on, await on.host.identify());
  await on.host.check();
}

/** The returned steps add to `progress`, which the runner stores. */
function rebootOf(of: HostFacts, order: RebootRequest, progress: Progress): RebootStep[] {
  const { command, forMs, allowsDegraded } = order;
  const step = stepsOn(of, order);
  const begun = progress[of.hostId];
  let bootId = begun?.bootId ?? '';
  const takeLock = async (on: OnHost) => void (await (await on.host.locks()).take({ forMs, allowsDegraded }, on));
  const runCommand = async ({ host }: OnHost, text: string) => {
    await host.run(text, forMs);
    return text;
  };
  const note = (title: string, isDone: boolean): RebootStep => ({
    id: 'markRebooted',
    title,
    effect: 'none',
    run: () => (progress[of.hostId] = { bootId, isDone }),
  });
  const preparation = [
    step('Enter maintenance', async (on) => {
      await takeLock(on);
      bootId = bootIdOf(on, await on.host.identify());
    }),
    ...(command === null ? [] : [step('Run the command', (on) => runCommand(on, command))]),
    note('Note that the host is prepared', false),
  ];
  return [
    ...(begun === undefined ? preparation : []),
    step('Reboot', async (on) => {
      if (bootIdOf(on, await awaitHost(on, null)) !== bootId) return 'the host has booted since the earlier run';
      // A node may have been stopped since the earlier run.
      if (begun !== undefined) await on.host.check();
      // The cluster may have lost a node while the command ran.
      await takeLock(on);
      await on.host.reboot(bootId);
      await awaitHost(on, bootId);
      return 'the host has booted';
    }),
    step('Catch up', async (on) => {
      await on.host.startNodes();
      await (await on.host.locks()).release(false, on);
    }),
    note('Note that the host is done', true),
  ];
}

/** Wraps a step so that its failure names the remaining hosts. */
function continued(step: RebootStep, left: readonly HostFacts[]): RebootStep {
  return mapStepErrors(step, (error) => {
    if (isAbort(error)) return error;
    const failure = failureOf(error);
    const nextStep = `${failure.nextStep} Then repeat the reboot: it continues with ${namesOf(left)}.`;
    return new FailureError({ ...failure, nextStep }, { cause: error });
  });
}

/**
 * Returns the host's boot id. Refuses the console's own computer under any name or address, and any container that has
 * this computer's boot id.
 */
function bootIdOf({ deps, host: { name, isOfLab } }: OnHost, seen: MachineIdentity): string {
  const own = deps.ownIdentity();
  const nextStep = 'Omit this host. To reboot it manually, put it into maintenance first.';
  if (seen.bootId === null)
    throw new FailureError({
      kind: 'badFacts',
      message: `${name} reports no boot id, so its reboot could not be verified.`,
      nextStep,
    });
  if (isOfLab || seen.bootId === own.bootId || isSameOsInstallation(seen, own))
    throw new FailureError({
      kind: 'ownComputer',
      message: `${name} is the computer that this console runs on. Synod does not reboot it.`,
      nextStep,
    });
  return seen.bootId;
}

/** Waits until the host answers with another boot id than `oldBootId`. */
async function awaitHost(
  { deps, host, waitMs, report, signal }: OnHost,
  oldBootId: string | null,
): Promise<MachineIdentity> {
  const { clock, pause } = deps;
  const untilMs = clock() + waitMs;
  for (;;) {
    let problem = 'It has not gone down.';
    try {
      const seen = await host.identify();
      if (seen.bootId !== null && seen.bootId !== oldBootId) return seen;
    } catch (error) {
      problem = failureOf(error).message;
    }
    if (clock() >= untilMs)
      throw new FailureError({
        kind: 'notBooted',
        message: `${host.name} has not booted within ${formatDuration(waitMs)}. ${problem}`,
        nextStep: 'Check the machine and bring it up.',
      });
    report.progress(0, 'waiting for the host');
    await pause(signal);
  }
}
