/** The hosts that can be imported, to choose from, and what was not read. */
import { useState } from 'react';
import { pluralizeWithCommas } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { formatLabels } from '../../../../electron/contract/model/labels.ts';
import {
  isInGroup,
  describeSkippedHosts,
  hostLoginOf,
  type ImportableHost,
  type SkippedHost,
  formatPeerAddress,
  sshTargetOf,
  oneForEachSshTarget,
} from '../../../../electron/shared/host-import.ts';
import { Button } from '../../../ui/button.tsx';
import { SelectField, TextField } from '../../../ui/field.tsx';
import { MessageList } from '../../../ui/message-list.tsx';

/** A longer list gets a filter. */
const SHORT_LIST = 8;
const MAX_SHOWN = 300;

export interface HostSelectionProps {
  readonly chosen: readonly ImportableHost[];
  readonly onChange: (chosen: readonly ImportableHost[]) => void;
}

interface Offer {
  readonly hosts: readonly ImportableHost[];
  readonly skipped: readonly (SkippedHost & { readonly groups?: readonly string[] })[];
  readonly groups: readonly string[];
  readonly warnings: readonly string[];
}

export function ImportableHosts(props: HostSelectionProps & { label: string; whenEmpty: string; offer: Offer }) {
  const { offer, chosen, onChange } = props;
  const [filter, setFilter] = useState('');
  const [group, setGroup] = useState('all');
  const inGroup = ({ groups = [] }: { alias: string; groups?: readonly string[] }) => isInGroup({ groups }, group);
  const wanted = filter.trim().toLowerCase();
  const matching = offer.hosts
    .filter(inGroup)
    .filter(({ alias, address }) => `${alias} ${address}`.toLowerCase().includes(wanted));
  const free = matching.filter(({ inFleetAs }) => inFleetAs === null);
  const chosenOn = new Map(chosen.map((host) => [sshTargetOf(host), host]));
  const reasons = describeSkippedHosts(offer.skipped.filter(inGroup)).map(
    ({ sentence, failure }) => `${sentence} ${failure.nextStep}`,
  );
  const warnings = new Set([...reasons, ...offer.warnings, ...chosen.flatMap((host) => host.warnings ?? [])]);
  return (
    <>
      {offer.hosts.length === 0 ? (
        <p className="py-4 text-dim">{props.whenEmpty}</p>
      ) : (
        <>
          <div className="flex items-end gap-3">
            {offer.groups.length > 1 && (
              <SelectField
                label="Group"
                className="w-48"
                value={group}
                onChange={(event) => setGroup(event.target.value)}
                options={['all', ...offer.groups.toSorted()].map((name) => ({ value: name, label: name }))}
              />
            )}
            {offer.hosts.length > SHORT_LIST && (
              <TextField
                label="Filter"
                className="w-64"
                value={filter}
                onChange={(event) => setFilter(event.target.value)}
              />
            )}
            <Button
              size="sm"
              className="ml-auto"
              disabled={free.length === 0}
              onClick={() => onChange(oneForEachSshTarget([...chosen, ...free]))}
            >
              Select all
            </Button>
          </div>
          <fieldset aria-label={props.label} className="max-h-80 min-w-0 overflow-y-auto rounded-lg border border-line">
            {matching.slice(0, MAX_SHOWN).map((host) => (
              <Row
                key={host.alias}
                host={host}
                chosen={chosenOn.get(sshTargetOf(host))}
                onChange={(isOn) => onChange(isOn ? [...chosen, host] : chosen.filter((one) => one !== host))}
              />
            ))}
            {matching.length === 0 && <p className="px-3 py-1.5 text-dim">No host matches.</p>}
            {matching.length > MAX_SHOWN && (
              <p className="border-t px-3 py-1.5 text-dim">
                There is no room to list {pluralizeWithCommas(matching.length - MAX_SHOWN, 'more host')}. Use the filter
                to find a host.
              </p>
            )}
          </fieldset>
        </>
      )}
      <MessageList tone="warning" items={[...warnings].slice(0, MAX_SHOWN)} />
    </>
  );
}

function Row({
  host,
  chosen,
  onChange,
}: {
  host: ImportableHost;
  /** The entry that is selected for this machine. */
  chosen: ImportableHost | undefined;
  onChange: (isOn: boolean) => void;
}) {
  const twin =
    host.inFleetAs === null
      ? chosen && chosen !== host && `the same as ${chosen.alias}`
      : `in the fleet as ${host.inFleetAs}`;
  return (
    <label className="grid grid-cols-[20px_minmax(0,2fr)_minmax(0,3fr)_minmax(0,2fr)] items-center gap-2 px-3 py-1.5 [overflow-wrap:anywhere] not-first:border-t hover:bg-raise">
      <input
        type="checkbox"
        className="size-4 accent-accent"
        disabled={Boolean(twin)}
        checked={chosen === host}
        onChange={(event) => onChange(event.target.checked)}
      />
      <span className="font-medium">{host.alias}</span>
      <span className="font-mono text-xs text-dim">
        {host.user}@{host.address}:{host.port}
        {host.inFleetAs === null && formatPeerAddress(hostLoginOf(host)) !== '' && (
          <span className="block">peers: {formatPeerAddress(hostLoginOf(host))}</span>
        )}
        <span className="block text-faint">{formatLabels(hostLoginOf(host)).join(' ')}</span>
      </span>
      <span className="text-xs text-faint">{twin || (host.via && `via ${host.via}`)}</span>
    </label>
  );
}
