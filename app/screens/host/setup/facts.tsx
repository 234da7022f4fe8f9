import { formatBytes, pluralizeWithCommas } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { HostView } from '../../../../electron/contract/model/model.ts';
import { Card } from '../../../ui/card.tsx';
import { AgeLabel } from '../../../ui/figures.tsx';

export function HostFactsCard({ host }: { host: HostView }) {
  const { facts } = host;
  return (
    <Card
      title="System"
      aside={
        facts !== null && (
          <>
            read
            <AgeLabel at={facts.gatheredAtUnixMs} />
          </>
        )
      }
    >
      {facts === null ? (
        <p className="text-dim">Unknown: Synod has not logged in to this host yet.</p>
      ) : (
        <dl className="grid grid-cols-[100px_1fr] gap-y-1">
          {linesOf(host.hostId, facts).map(([term, value]) => (
            <div key={term} className="contents">
              <dt className="text-faint">{term}</dt>
              <dd className="[overflow-wrap:anywhere]">{value ?? 'unknown'}</dd>
            </div>
          ))}
        </dl>
      )}
    </Card>
  );
}

function linesOf(hostId: string, facts: NonNullable<HostView['facts']>): readonly (readonly [string, string | null])[] {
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
