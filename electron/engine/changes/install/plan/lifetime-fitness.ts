/** Checks whether a node in `home` mode survives a logout and a reboot. */
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { HostView } from '../../../../contract/model/model.ts';
import type { GatheredHostFacts } from '../../../hosts/registry/facts.ts';
import { bootStartOf } from './boot-start.ts';
import { type HostCheckFinding, failedCheck, passedCheck, blockingFinding, warningCheck } from './check-item.ts';

type Login = Pick<GatheredHostFacts, 'facts' | 'life' | 'isTrial'>;

const CHECK = 'service manager';

export function rebootSurvivalFinding({ facts: { serviceManager, user }, life, isTrial }: Login): HostCheckFinding {
  if (isTrial) return passedCheck(CHECK, "none; Synod's own supervisor keeps nodes running, but not across a reboot");
  const start = bootStartOf(life);
  if (start === 'unit')
    return passedCheck(CHECK, `systemd; lingering is enabled for ${user}, so nodes survive logout and reboot`);
  if (start === 'linger')
    return passedCheck(
      CHECK,
      `systemd; lingering will be enabled for ${user}, so that a new node survives logout and reboot`,
    );
  const linger = `Enable lingering (\`loginctl enable-linger ${user}\` as root)`;
  const cannot = `lingering is disabled and ${user} cannot enable it`;
  if (life.isKilledAtLogout) {
    const found = `Nodes in the home installation mode are terminated when the console disconnects: logind kills the user's processes (KillUserProcesses), and ${cannot}`;
    const nextStep = `${linger}, or use the system installation mode.`;
    return blockingFinding('endsAtLogout', failedCheck(CHECK, found, nextStep));
  }
  if (start === 'cron') return passedCheck(CHECK, `cron; the crontab of ${user} starts nodes after a reboot`);
  const staysDown = 'Nodes in the home installation mode stay down after a reboot';
  if (life.confinedCron !== undefined)
    return failedCheck(
      CHECK,
      `${staysDown}: ${cannot}, and Node.js crashes in cron's jobs, because ${life.confinedCron} sets MemoryDenyWriteExecute`,
      `${linger}, or use the system installation mode.`,
    );
  const noCron = 'cron is not running or not allowed';
  return serviceManager === 'systemd'
    ? warningCheck(
        CHECK,
        `${staysDown}: ${cannot}, and ${noCron}`,
        `${linger}, install cron, or use the system installation mode.`,
      )
    : warningCheck(
        CHECK,
        `${staysDown}: there is no systemd, and ${noCron}`,
        `Install cron, and allow it for ${user}.`,
      );
}

/** The reasons why nodes in `home` mode would stay down on these hosts. Hosts with the same reason share a text. */
export function rebootObjections(hosts: readonly { view: HostView; gathered: Login | null }[]): string[] {
  const objections = hosts.flatMap(({ view, gathered }) => {
    const finding = gathered && rebootSurvivalFinding(gathered);
    return finding && finding.verdict !== 'pass' && finding.refusal === undefined
      ? [{ host: view.name, text: `${finding.found}. ${finding.nextStep}` }]
      : [];
  });
  return [...Map.groupBy(objections, ({ text }) => text)].map(
    ([text, same]) => `${formatList(same.map(({ host }) => host))}: ${text}`,
  );
}
