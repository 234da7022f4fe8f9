/** Checks whether a logout or a reboot would stop a node and leave it down. */
import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { userInfo } from 'node:os';
import {
  cronMarkOf,
  type HostPaths,
  LAB_ROOT_VARIABLE,
  lingerFileOf,
  unitWantsLinkOf,
} from '../../shared/contract/host/host-layout.ts';
import type { ServiceState } from '../../shared/contract/calls/sample.ts';
import { isInLogindSession, logindKillsAtLogout, logindQueryArguments } from '../../shared/formats/logind.ts';
import { withTimeout } from '../../server/process/bounded.ts';
import { agentTimeoutsMs } from './limits.ts';
import { exists } from './node-folders.ts';

const ASK_LOGIND_EVERY_MS = 60_000;
/** Hosts log each reading of a crontab. */
const ASK_CRON_EVERY_MS = 600_000;
/** The longest time that a sample waits for a program. A slower answer appears in a later sample. */
const SAMPLE_WAITS_MS = 200;

export class LogoutSurvivalCheck {
  readonly #place: HostPaths;
  readonly #user = loginName();
  readonly #answers = new Map<string, { readonly atMs: number; readonly isYes: Promise<boolean> }>();

  constructor(place: HostPaths) {
    this.#place = place;
  }

  /**
   * For a stopped node, assumes a start by this agent. undefined: the node survives both logout and reboot, or its host
   * is a trial host, which is temporary itself.
   */
  async endOf({ nodeId, pid }: ServiceState): Promise<ServiceState['endsAt']> {
    if (process.env[LAB_ROOT_VARIABLE] !== undefined) return undefined;
    const { unit, bootScript } = this.#place.node(nodeId);
    const isEnabled = await exists(unitWantsLinkOf(unit));
    if (unit.scope === 'system') return isEnabled ? undefined : 'reboot';
    const lingers = await exists(lingerFileOf(this.#user));
    const cgroups = await cgroupsOf(pid ?? 'self');
    const isInUnit = pid === null ? await exists(unit.path) : cgroups.includes(`/${unit.name}`);
    // Without lingering, the user's systemd instance stops when the user's last session ends.
    if (isInUnit ? !lingers : isInLogindSession(cgroups) && (await this.#kills())) return 'logout';
    const startsAtBoot = (lingers && isEnabled) || ((await exists(bootScript)) && (await this.#isInCrontab(nodeId)));
    return startsAtBoot ? undefined : 'reboot';
  }

  #kills(): Promise<boolean> {
    const ask = async () => logindKillsAtLogout(await outputOf('busctl', logindQueryArguments), this.#user) === true;
    return withTimeout(this.#cached('logind', ASK_LOGIND_EVERY_MS, ask), SAMPLE_WAITS_MS, false);
  }

  #isInCrontab(nodeId: string): Promise<boolean> {
    const isOfNode = (line: string) => line.startsWith('@reboot ') && line.includes(cronMarkOf(nodeId));
    const ask = async () => (await outputOf('crontab', ['-l'])).split('\n').some(isOfNode);
    return withTimeout(this.#cached(nodeId, ASK_CRON_EVERY_MS, ask), SAMPLE_WAITS_MS, true);
  }

  #cached(question: string, forMs: number, ask: () => Promise<boolean>): Promise<boolean> {
    const atMs = performance.now();
    const known = this.#answers.get(question);
    const answer = known !== undefined && atMs <= known.atMs + forMs ? known : { atMs, isYes: ask() };
    this.#answers.set(question, answer);
    return answer.isYes;
  }
}

/** Empty if the process is gone. */
export function cgroupsOf(pid: number | 'self'): Promise<string> {
  return readFile(`/proc/${pid}/cgroup`, 'utf8').catch(() => '');
}

/** Empty if the program is missing or hangs. */
function outputOf(program: string, words: readonly string[]): Promise<string> {
  const limits = { timeout: agentTimeoutsMs.answer, killSignal: 'SIGKILL' } as const;
  return new Promise((resolve) => execFile(program, words, limits, (_error, stdout) => resolve(stdout)));
}

function loginName(): string {
  try {
    return userInfo().username;
  } catch {
    // A container may have no entry for the user.
    return process.env['USER'] ?? String(process.getuid?.());
  }
}
