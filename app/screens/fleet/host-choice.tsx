import { formatBytes, pluralizeWithCommas } from '../../../cluster-node/shared/contract/common/wording.ts';
import { formatLabels } from '../../../electron/contract/model/labels.ts';
import type { HostView } from '../../../electron/contract/model/model.ts';
import { HostReachability } from '../../ui/condition.tsx';

/** A host without a node is contacted only on demand, so after an engine start its state is unknown. It counts as usable. */
export function isUsableHost({ reachability: { state, failure } }: HostView): boolean {
  return state === 'reachable' || (state === 'unknown' && failure === null);
}

/** The fewest hosts on which a cluster survives a failure. */
export const DEFAULT_HOST_COUNT = 3;

/** The usable hosts without a node. */
export function freeHostIds(hosts: readonly HostView[]): string[] {
  return hosts.filter((host) => isUsableHost(host) && host.nodeIds.length === 0).map(({ hostId }) => hostId);
}

/** Three or five of the hosts, if there are that many. A fourth or sixth voter tolerates no further failure. */
export function defaultVoters(hostIds: readonly string[]): readonly string[] {
  return hostIds.slice(0, hostIds.length < 5 ? DEFAULT_HOST_COUNT : 5);
}

/** Selects hosts for a cluster or a check. Unreachable hosts are disabled. */
export function HostChoice(props: {
  hosts: readonly HostView[];
  chosen: readonly string[];
  onChange: (hostIds: readonly string[]) => void;
  purpose?: 'cluster' | 'check';
}) {
  const { chosen } = props;
  const tolerates = Math.max(0, Math.ceil(chosen.length / 2) - 1);
  return (
    <fieldset>
      <legend className="mb-1 flex w-full items-baseline justify-between text-xs font-medium text-dim">
        {props.purpose === 'check' ? 'Hosts' : 'Hosts (one node on each)'}
        <span className="font-normal text-faint">
          {props.purpose === 'check'
            ? `${chosen.length} of ${props.hosts.length}`
            : chosen.length === 0
              ? 'select 3 or 5'
              : `${pluralizeWithCommas(chosen.length, 'voter')}, tolerates ${pluralizeWithCommas(tolerates, 'failure')}`}
        </span>
      </legend>
      <div className="max-h-64 overflow-y-auto rounded-lg border border-line">
        {props.hosts.map((host) => (
          <label
            key={host.hostId}
            className="grid grid-cols-[20px_120px_1fr_auto_150px] items-center gap-2 px-3 py-1.5 not-first:border-t hover:bg-raise has-disabled:opacity-60"
          >
            <input
              type="checkbox"
              className="size-4 accent-accent"
              disabled={!isUsableHost(host)}
              checked={chosen.includes(host.hostId)}
              onChange={(event) =>
                props.onChange(
                  event.target.checked ? [...chosen, host.hostId] : chosen.filter((id) => id !== host.hostId),
                )
              }
            />
            <span className="font-medium">{host.name}</span>
            <span className="truncate font-mono text-xs text-dim">
              {[...formatLabels(host), host.address].join(' ')}
              {host.nodeIds.length > 0 && ` · ${pluralizeWithCommas(host.nodeIds.length, 'node')} already`}
            </span>
            <span className="text-xs text-faint">
              {host.facts?.homeFreeBytes == null ? '' : `${formatBytes(host.facts.homeFreeBytes)} free`}
            </span>
            <HostReachability state={host.reachability.state} failure={host.reachability.failure} className="text-xs" />
          </label>
        ))}
      </div>
    </fieldset>
  );
}
