/** Checks whether a logout or a reboot would stop a node and leave it down. */
import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { type HostPaths, lingerFileOf, unitWantsLinkOf } from '../../shared/contract/host/host-layout.ts';
import type { ServiceState } from '../../shared/contract/calls/sample.ts';
import { isInLogindSession, logindKillsAtLogout, logindQueryArguments } from '../../shared/formats/logind.ts';
import { withTimeout } from '../../server/process/bounded.ts';
import { agentTimeoutsMs } from './limits.ts';
import { exists } from './node-folders.ts';

const ASK_AGAIN_AFTER_MS = 60_000;
/** The longest time that a sample waits for logind. A slower answer appears in a later sample. */
const SAMPLE_WAITS_MS = 200;

export class LogoutSurvivalCheck {
  readonly #place: HostPaths;
  readonly #user = loginName();
  #asked: { readonly atMs: number; readonly kills: Promise<boolean> } | null = null;

  constructor(place: HostPaths) {
    this.#place = place;
  }

  /** For a stopped node, assumes a start by this agent. undefined: the node survives both logout and reboot. */
  async endOf({ nodeId, pid }: ServiceState): Promise<ServiceState['endsAt']> {
    const { unit } = this.#place.node(nodeId);
    const isEnabled = await exists(unitWantsLinkOf(unit));
    if (unit.scope === 'system') return isEnabled ? undefined : 'reboot';
    const lingers = await exists(lingerFileOf(this.#user));
    const cgroups = await cgroupsOf(pid ?? 'self');
    const isInUnit = pid === null ? await exists(unit.path) : cgroups.includes(`/${unit.name}`);
    // Without lingering, the user's systemd instance stops when the user's last session ends.
    if (isInUnit ? !lingers : isInLogindSession(cgroups) && (await this.#kills())) return 'logout';
    return lingers && isEnabled ? undefined : 'reboot';
  }

  #kills(): Promise<boolean> {
    const atMs = performance.now();
    if (this.#asked === null || atMs > this.#asked.atMs + ASK_AGAIN_AFTER_MS)
      this.#asked = { atMs, kills: askLogind(this.#user) };
    return withTimeout(this.#asked.kills, SAMPLE_WAITS_MS, false);
  }
}

/** Empty if the process is gone. */
export function cgroupsOf(pid: number | 'self'): Promise<string> {
  return readFile(`/proc/${pid}/cgroup`, 'utf8').catch(() => '');
}

function askLogind(user: string): Promise<boolean> {
  return new Promise((resolve) => {
    execFile(
      'busctl',
      logindQueryArguments,
      { timeout: agentTimeoutsMs.answer, killSignal: 'SIGKILL' },
      (_error, stdout) => resolve(logindKillsAtLogout(stdout, user) === true),
    );
  });
}

function loginName(): string {
  try {
    return userInfo().username;
  } catch {
    // A container may have no entry for the user.
    return process.env['USER'] ?? String(process.getuid?.());
  }
}
