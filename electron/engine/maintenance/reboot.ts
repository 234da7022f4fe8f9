/** Reboots hosts one after another. It reaches them only through its port, so its tests cannot reboot anything. */
import * as z from 'zod';
import { formatDuration, listed } from '../../../cluster-node/contract/wording.ts';
import type { RebootRequest } from '../../contract/maintenance.ts';
import { type Identity, isSameInstallation } from '../computer/identity.ts';
import { FailureError, failureOf, isAbort } from '../failures/failure.ts';
import type { OperationRun } from '../operations/operations.ts';
import type { HostTurns, Waiting } from './host-turns.ts';

export interface RebootHost {
  readonly hostId: string;
  readonly name: string;
  /** Synod has made it on this computer. */
  readonly isOfLab: boolean;
  readonly isInMaintenance: boolean;
  identify(): Promise<Identity>;
  /** Throws unless Synod has root there and can bring the nodes back. */
  check(): Promise<void>;
  /** The turns of all nodes that go down with it. */
  turns(): Promise<Pick<HostTurns, 'take' | 'release'>>;
  run(command: string, timeoutMs: number): Promise<void>;
  /** Does nothing unless the host still has this boot id. */
  reboot(bootId: string): Promise<void>;
  /** Starts the nodes that do not start with the host. */
  startNodes(): Promise<void>;
}

/** A host's id is in it once its command has succeeded. `bootId` is that before the reboot. */
export const progressSchema = z.record(z.string(), z.object({ bootId: z.string(), isDone: z.boolean() }));
export type Progress = z.infer<typeof progressSchema>;

export interface RebootPort {
  readonly hosts: readonly RebootHost[];
  readonly own: Identity;
  readonly progress: { read(): Progress; write(progress: Progress): void };
  readonly clock: () => number;
  readonly pause: () => Promise<void>;
}

type Wish = Pick<RebootRequest, 'command' | 'forMs' | 'waitMs' | 'allowsDegraded'>;
type Run = Pick<OperationRun, 'step' | 'signal' | 'announce'>;

export async function rebootInTurn(port: RebootPort, wish: Wish, run: Run): Promise<string> {
  const before = port.progress.read();
  const done = port.hosts.filter(({ hostId }) => before[hostId]?.isDone);
  // The others would wait in vain for a host that has the turn.
  const rank = (host: RebootHost) => 2 * Number(host.hostId in before) + Number(host.isInMaintenance);
  const left = port.hosts.filter((host) => !done.includes(host)).sort((a, b) => rank(b) - rank(a));
  const rebootOf = (host: RebootHost) => new HostReboot(host, { port, wish, run });
  for (const host of left) if (!(host.hostId in before)) await rebootOf(host).check();
  for (const host of left) rebootOf(host).announce();
  for (const [at, host] of left.entries())
    try {
      await rebootOf(host).carryOut();
    } catch (error) {
      if (isAbort(error)) throw error;
      const failure = failureOf(error);
      const nextStep = `${failure.nextStep} Then repeat the reboot: it continues with ${namesOf(left.slice(at))}.`;
      throw new FailureError({ ...failure, nextStep }, { cause: error });
    }
  port.progress.write({});
  const earlier = done.length === 0 ? '' : ` An earlier run had done ${namesOf(done)}.`;
  return `Rebooted ${namesOf(port.hosts)}. All nodes there have caught up.${earlier}`;
}

const namesOf = (hosts: readonly RebootHost[]) => listed(hosts.map(({ name }) => name));

class HostReboot {
  readonly #host: RebootHost;
  readonly #port: RebootPort;
  readonly #wish: Wish;
  readonly #run: Run;

  constructor(host: RebootHost, { port, wish, run }: { port: RebootPort; wish: Wish; run: Run }) {
    this.#host = host;
    this.#port = port;
    this.#wish = wish;
    this.#run = run;
  }

  check(): Promise<void> {
    return this.#step('Check', async () => {
      this.#bootIdOf(await this.#host.identify());
      await this.#host.check();
    });
  }

  announce(): void {
    const { hostId, name: host } = this.#host;
    const preparing = ['Enter maintenance', ...(this.#wish.command === null ? [] : ['Run the command'])];
    const steps = [...(hostId in this.#port.progress.read() ? [] : preparing), 'Reboot', 'Catch up'];
    this.#run.announce(steps.map((step) => ({ hostId, host, step })));
  }

  async carryOut(): Promise<void> {
    const host = this.#host;
    const bootId = this.#port.progress.read()[host.hostId]?.bootId ?? (await this.#prepare());
    await this.#step('Reboot', async (waiting) => {
      if (this.#bootIdOf(await this.#awaitHost(null, waiting)) !== bootId) return 'it has booted since the earlier run';
      // The cluster may have lost a node while the command ran.
      await this.#take(waiting);
      await host.reboot(bootId);
      await this.#awaitHost(bootId, waiting);
      return 'it has booted';
    });
    await this.#step('Catch up', async (waiting) => {
      await host.startNodes();
      await (await host.turns()).release(false, waiting);
    });
    this.#note({ bootId, isDone: true });
  }

  /** Returns the present boot id. */
  async #prepare(): Promise<string> {
    const { command, forMs } = this.#wish;
    await this.#step('Enter maintenance', (waiting) => this.#take(waiting));
    const bootId = this.#bootIdOf(await this.#host.identify());
    if (command !== null)
      await this.#step('Run the command', async () => {
        await this.#host.run(command, forMs);
        return command;
      });
    this.#note({ bootId, isDone: false });
    return bootId;
  }

  async #take(waiting: Waiting): Promise<void> {
    const { forMs, allowsDegraded } = this.#wish;
    await (await this.#host.turns()).take({ forMs, allowsDegraded }, waiting);
  }

  /** Refuses the console's own computer under any name or address, and a container that shows its boot id. */
  #bootIdOf(seen: Identity): string {
    const { name, isOfLab } = this.#host;
    const { own } = this.#port;
    const nextStep = 'Leave it out. To reboot it by hand, put it into maintenance first.';
    if (seen.bootId === null)
      throw new FailureError({
        kind: 'badFacts',
        message: `${name} shows no boot id, so its reboot could not be seen.`,
        nextStep,
      });
    if (isOfLab || seen.bootId === own.bootId || isSameInstallation(seen, own))
      throw new FailureError({
        kind: 'ownComputer',
        message: `${name} is the computer that this console runs on. Synod does not reboot it.`,
        nextStep,
      });
    return seen.bootId;
  }

  /** Waits until the host answers with another boot id than `oldBootId`. */
  async #awaitHost(oldBootId: string | null, { waitMs, report }: Waiting): Promise<Identity> {
    const { clock, pause } = this.#port;
    const untilMs = clock() + waitMs;
    for (;;) {
      let problem = 'It has not gone down.';
      try {
        const seen = await this.#host.identify();
        if (seen.bootId !== null && seen.bootId !== oldBootId) return seen;
      } catch (error) {
        problem = failureOf(error).message;
      }
      if (clock() >= untilMs)
        throw new FailureError({
          kind: 'notBooted',
          message: `${this.#host.name} has not booted within ${formatDuration(waitMs)}. ${problem}`,
          nextStep: 'Look at the machine, and bring it up.',
        });
      report.progress(0, 'waiting for the host');
      await pause();
    }
  }

  #note(state: Progress[string]): void {
    const { progress } = this.#port;
    progress.write({ ...progress.read(), [this.#host.hostId]: state });
  }

  async #step(step: string, work: (waiting: Waiting) => Promise<string> | Promise<void>): Promise<void> {
    const { hostId, name: host } = this.#host;
    await this.#run.step({ hostId, host, step }, async (report) => {
      const detail = await work({ report, waitMs: this.#wish.waitMs, signal: this.#run.signal });
      return { state: 'succeeded', detail: detail ?? null };
    });
  }
}
