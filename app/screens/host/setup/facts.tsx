import { formatBytes, pluralizeWithCommas } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { HostView } from '../../../../electron/contract/model/model.ts';
import { Card } from '../../../ui/card.tsx';
import { ReadAgo } from '../../../ui/figures.tsx';
import { TermList, type TermRow } from '../../../ui/term-list.tsx';

export function HostFactsCard({ host }: { host: HostView }) {
  const { facts } = host;
  return (
    <Card title="System" aside={<ReadAgo at={facts?.gatheredAtUnixMs ?? null} />}>
      {facts === null ? (
        <p className="text-dim">Unknown: Synod has not logged in to this host yet.</p>
      ) : (
        <TermList rows={linesOf(host.hostId, facts).map(([term, value]) => [term, value ?? 'unknown'])} />
      )}
    </Card>
  );
}

function linesOf(hostId: string, facts: NonNullable<HostView['facts']>): TermRow[] {
  const { cpuCount, memoryBytes, homeFreeBytes } = facts;
  return [
    ['system', `${facts.os}, kernel ${facts.kernel}`],
    ['name', facts.hostname],
    ['processor', `${facts.architecture}${cpuCount === null ? '' : `, ${pluralizeWithCommas(cpuCount, 'core')}`}`],
    ['memory', memoryBytes === null ? null : formatBytes(memoryBytes)],
    ['home', `${facts.home}${homeFreeBytes === null ? '' : `, ${formatBytes(homeFreeBytes)} free`}`],
    [
      'services',
      facts.serviceManager === 'systemd' ? 'systemd' : 'no service manager; Synod restarts crashed nodes itself',
    ],
    ['privileges', facts.privilege],
    ['libc', facts.libc],
    ['machine id', facts.machineId],
    ['host id', hostId],
  ];
}
