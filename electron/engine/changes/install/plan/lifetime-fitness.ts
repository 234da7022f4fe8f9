/** Checks whether a node in `home` mode survives a logout and a reboot. */
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { HostView } from '../../../../contract/model/model.ts';
import type { GatheredHostFacts } from '../../../hosts/registry/facts.ts';
import { type HostCheckFinding, failedCheck, passedCheck, blockingFinding, warningCheck } from './check-item.ts';

type Login = Pick<GatheredHostFacts, 'facts' | 'life'>;

const CHECK = 'service manager';

/** Lab hosts are folders on this computer, and are not meant to outlive anything. */
export function rebootSurvivalFinding(
  { facts: { serviceManager, user }, life }: Login,
  origin: HostView['origin'],
): HostCheckFinding {
  if (serviceManager !== 'systemd' || origin === 'lab')
    return passedCheck(CHECK, "none; Synod's own supervisor keeps nodes running, but not across a reboot");
  if (life.lingering === 'on')
    return passedCheck(CHECK, `systemd; lingering is enabled for ${user}, so nodes survive logout and reboot`);
  if (life.lingering !== 'off')
    return passedCheck(
      CHECK,
      `systemd; lingering will be enabled for ${user}, so that a new node survives logout and reboot`,
    );
  const nextStep = `Enable lingering (\`loginctl enable-linger ${user}\` as root), or use the system installation mode.`;
  const cannot = `lingering is disabled and ${user} cannot enable it`;
  if (!life.isKilledAtLogout)
    return warningCheck(CHECK, `Nodes in the home installation mode stay down after a reboot: ${cannot}`, nextStep);
  const found = `Nodes in the home installation mode are terminated when the console disconnects: logind kills the user's processes (KillUserProcesses), and ${cannot}`;
  return blockingFinding('endsAtLogout', failedCheck(CHECK, found, nextStep));
}

/** Warnings about installing nodes in `home` mode on these hosts. */
export function rebootWarnings(hosts: readonly { view: HostView; gathered: Login | null }[]): string[] {
  const bare: string[] = [];
  const warnings = hosts.flatMap(({ view, gathered }) => {
    if (gathered === null || view.origin === 'lab') return [];
    if (gathered.facts.serviceManager === 'none') bare.push(view.name);
    const { verdict, found, nextStep } = rebootSurvivalFinding(gathered, view.origin);
    return verdict === 'warn' ? [`${view.name}: ${found}. ${nextStep}`] : [];
  });
  if (bare.length === 0) return warnings;
  return [
    ...warnings,
    `There is no systemd on ${formatList(bare)}: after a reboot, a node stays down until you start it.`,
  ];
}
