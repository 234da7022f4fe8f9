/** The programs that use most of a host's resources. They are measured only while this card is shown. */
import { useQuery } from '@tanstack/react-query';
import { describeProcessUsage } from '../../../../electron/contract/monitoring/host-health.ts';
import { engineCalls } from '../../../state/calls.ts';
import { Card } from '../../../ui/card.tsx';
import { UnknownValue } from '../../../ui/figures.tsx';

const ASK_INTERVAL_MS = 10_000;
const titles = { cpu: 'CPU', memory: 'Memory', disk: 'Disk writes' };

export function BusiestPrograms({ hostId }: { hostId: string }) {
  const { data, isError } = useQuery(
    engineCalls.health.busiest.queryOptions({ input: { hostId }, refetchInterval: ASK_INTERVAL_MS }),
  );
  const unknown = isError ? "The console's engine does not respond." : data?.unknown;
  return (
    <Card title="Busiest programs" testId="busiest-programs">
      {unknown ? (
        <p className="text-dim">
          <UnknownValue /> {unknown}
        </p>
      ) : (
        <div className="grid min-h-20 grid-cols-3 gap-6">
          {Object.entries(titles).map(([resource, title]) => {
            const programs = data?.programs.filter((one) => one.resource === resource) ?? [];
            return (
              <div key={resource} className="min-w-0">
                <h3 className="text-xs text-faint">{title}</h3>
                {programs.length === 0 && <p className="text-dim">{data ? 'None.' : 'Measuring…'}</p>}
                {programs.map((one) => (
                  <p key={`${one.name} ${one.unit}`} className="flex gap-2">
                    <b className="w-20 shrink-0 font-medium whitespace-nowrap">{describeProcessUsage(one)}</b>
                    <span className="truncate" title={one.unit ?? one.name}>
                      {one.name} <span className="text-xs text-dim">{one.unit}</span>
                    </span>
                  </p>
                ))}
              </div>
            );
          })}
        </div>
      )}
    </Card>
  );
}
