import type { HostView, NodeView } from '../../../electron/contract/model.ts';
import { useNow } from '../../state/clock.ts';
import { Card } from '../../ui/card.tsx';
import { FindingMark, HealthIcon, HostReachability, NodeCondition } from '../../ui/condition.tsx';
import { Age, Figure, Share, Unknown } from '../../ui/figures.tsx';
import { Swatch } from '../../ui/swatch.tsx';

const nodes: readonly NodeView['condition'][] = [
  'leader',
  'follower',
  'candidate',
  'minority',
  'paused',
  'starting',
  'stopped',
  'failed',
  'unknown',
];
const hosts: readonly HostView['reachability']['state'][] = [
  'reachable',
  'connecting',
  'unreachable',
  'authFailed',
  'hostKeyUnknown',
  'hostKeyChanged',
  'unknown',
];
const levels = ['ok', 'warn', 'bad', 'unknown'] as const;
const colours = ['text', 'dim', 'faint', 'accent', 'ok', 'warn', 'bad', 'fault', 'unknown'] as const;

/** Conditions, figures with their age, and colours. */
export function Conditions() {
  const now = useNow();
  return (
    <>
      <Card title="Conditions" aside="shape, word and colour">
        <dl className="grid grid-cols-[64px_1fr] gap-y-2.5">
          <dt className="text-faint">nodes</dt>
          <dd className="flex flex-wrap gap-x-4 gap-y-1">
            {nodes.map((condition) => (
              <NodeCondition key={condition} condition={condition} />
            ))}
          </dd>
          <dt className="text-faint">hosts</dt>
          <dd className="flex flex-wrap gap-x-4 gap-y-1">
            {hosts.map((state) => (
              <HostReachability key={state} state={state} />
            ))}
          </dd>
          <dt className="text-faint">clusters</dt>
          <dd className="flex gap-4">
            {levels.map((level) => (
              <span key={level} className="flex items-center gap-1">
                <HealthIcon level={level} /> {level}
              </span>
            ))}
          </dd>
          <dt className="text-faint">findings</dt>
          <dd className="flex gap-4">
            {levels.map((level) => (
              <FindingMark key={level} level={level} />
            ))}
          </dd>
        </dl>
      </Card>
      <Card title="Metrics" aside="fresh, last known, unknown">
        <div className="flex flex-wrap items-center gap-x-6 gap-y-2">
          <Figure value="3.9" unit="ms" seen={{ atUnixMs: now, isCurrent: true }} />
          <span>
            <Figure value="3.9" unit="ms" seen={{ atUnixMs: now - 5000, isCurrent: false }} />
            <Age at={now - 5000} />
          </span>
          <Figure value={null} seen={{ atUnixMs: now, isCurrent: true }} />
          <Unknown at={now - 60_000} />
          <Share ratio={0.42} seen={{ atUnixMs: now, isCurrent: true }} />
          <Share ratio={0.91} seen={{ atUnixMs: now, isCurrent: true }} isHigh />
          <Share ratio={null} seen={{ atUnixMs: now, isCurrent: true }} />
        </div>
      </Card>
      <Card title="Colours" aside="for text, and for nodes by member slot">
        <p className="flex flex-wrap gap-3">
          {colours.map((name) => (
            <span key={name} style={{ color: `var(--color-${name})` }}>
              {name}
            </span>
          ))}
        </p>
        <p className="mt-2 flex flex-wrap gap-3">
          {Array.from({ length: 9 }, (_, at) => at + 1).map((memberSlot) => (
            <span key={memberSlot} className="inline-flex items-center gap-1.5">
              <Swatch memberSlot={memberSlot} /> node-{memberSlot}
            </span>
          ))}
        </p>
      </Card>
    </>
  );
}
