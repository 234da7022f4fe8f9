/** Chooses what starts a node in `home` mode after a reboot: the login's systemd, or else cron. Pure. */
import { type HostPaths, nodeLayout } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { LoginLifetime } from '../../../hosts/registry/facts.ts';
import { shellQuoteIfNeeded } from './obstacles.ts';

/** `linger`: a unit, for which lingering must be enabled first. */
export type BootStart = 'unit' | 'linger' | 'cron' | 'none';

/** `runsWithoutUnit`: the node is installed and has no unit. Cron is then preferred, because a unit needs a restart. */
export function bootStartOf(
  { lingering, hasCron, isKilledAtLogout }: LoginLifetime,
  runsWithoutUnit = false,
): BootStart {
  if (lingering === 'on') return 'unit';
  const canLinger = lingering !== 'off' && lingering !== 'needsPassword';
  if (canLinger && !(runsWithoutUnit && hasCron && !isKilledAtLogout)) return 'linger';
  return hasCron ? 'cron' : 'none';
}

/** The script that starts the supervisor, and the crontab's line that runs it. */
export function cronStartOf(place: HostPaths, nodeId: string, launch: { runtime: string; release: string }) {
  const { configDir, bootScript } = place.node(nodeId);
  const supervise = [launch.runtime, launch.release, 'supervise', '--node-dir', configDir]
    .map(shellQuoteIfNeeded)
    .join(' ');
  const log = shellQuoteIfNeeded(`${configDir}/${nodeLayout.logFile}`);
  return {
    script: `# Written by Synod; changes are overwritten.\numask 077\n${supervise} </dev/null >>${log} 2>&1 &\n`,
    // Cron reads a percent sign as a line break.
    line: `@reboot /bin/sh ${shellQuoteIfNeeded(bootScript).replaceAll('%', '\\%')}`,
  };
}
