/** Judges whether a node in a login's home outlives the logout and a reboot. */
import { listed } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { HostView } from '../../../../contract/model.ts';
import type { GatheredFacts } from '../../../hosts/registry/facts.ts';
import { type Finding, fail, pass, refusing, warn } from './check-item.ts';

type Login = Pick<GatheredFacts, 'facts' | 'life'>;

const CHECK = 'service manager';

/** Lab hosts are folders on this computer, and are not meant to outlive anything. */
export function lifetimeFinding({ facts: { serviceManager, user }, life }: Login, origin: HostView['origin']): Finding {
  if (serviceManager !== 'systemd' || origin === 'lab')
    return pass(CHECK, "none; Synod's own supervisor keeps nodes running, but not across a reboot");
  if (life.lingering === 'on') return pass(CHECK, `systemd; ${user} lingers, so its nodes outlive logout and reboot`);
  if (life.lingering !== 'off')
    return pass(CHECK, `systemd; ${user} will be made to linger for a new node, so that it outlives logout and reboot`);
  const nextStep = `Let the login linger (\`loginctl enable-linger ${user}\` as root), or use the system place.`;
  const cannot = `${user} does not linger and cannot turn that on`;
  if (!life.isKilledAtLogout) return warn(CHECK, `Nodes in the home stay down after a reboot: ${cannot}`, nextStep);
  const found = `Nodes in the home end when the console disconnects: logind kills the login's processes (KillUserProcesses), and ${cannot}`;
  return refusing('endsAtLogout', fail(CHECK, found, nextStep));
}

/** What to know before nodes are put into the homes on these hosts. */
export function rebootWarnings(hosts: readonly { view: HostView; gathered: Login | null }[]): string[] {
  const bare: string[] = [];
  const warnings = hosts.flatMap(({ view, gathered }) => {
    if (gathered === null || view.origin === 'lab') return [];
    if (gathered.facts.serviceManager === 'none') bare.push(view.name);
    const { verdict, found, nextStep } = lifetimeFinding(gathered, view.origin);
    return verdict === 'warn' ? [`${view.name}: ${found}. ${nextStep}`] : [];
  });
  if (bare.length === 0) return warnings;
  return [...warnings, `There is no systemd on ${listed(bare)}: after a reboot, a node stays down until you start it.`];
}
