/**
 * Adds hosts from the SSH configuration or an Ansible inventory on the computer where Synod runs. Each unknown host key is
 * confirmed by itself.
 */
import { useMutation, useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { pluralizeWithCommas } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { hostLoginIdentity, hostLoginOf, type ImportableHost } from '../../../../electron/shared/host-import.ts';
import { ChangeDialog } from '../../../dialogs/change-dialog.tsx';
import { AddedHostStatus } from '../../../dialogs/hosts/host-answer.tsx';
import { useHosts } from '../../../live/fleet.ts';
import { engineCalls } from '../../../state/calls.ts';
import { failureOf } from '../../../state/failure.ts';
import { BusyIndicator } from '../../../ui/busy.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { SegmentedControl } from '../../../ui/segmented.tsx';
import { MessageList } from '../../../ui/message-list.tsx';
import { freeHostIds } from '../host-choice.tsx';
import { InventoryHostPicker } from './from-inventory.tsx';
import { type HostSelectionProps, ImportableHosts } from './offered-hosts.tsx';

/** Resolves with the reason for each host that was not added. */
function addAll(wanted: readonly ImportableHost[]): Promise<(string | null)[]> {
  const add = (host: ImportableHost) =>
    engineCalls.hosts.add.call(hostLoginOf(host)).then(
      () => null,
      (error: unknown) => `${host.alias} was not added: ${failureOf(error).message}`,
    );
  return Promise.all(wanted.map(add));
}

export function ImportHostsDialog(props: {
  onClose: () => void;
  onAdd: () => void;
  onCheck: (hostIds: string[]) => void;
}) {
  const hosts = useHosts();
  const [source, setSource] = useState<'configuration' | 'inventory'>('configuration');
  const [chosen, setChosen] = useState<readonly ImportableHost[]>([]);
  const adding = useMutation({ mutationFn: addAll });
  const logins = new Set(chosen.map((host) => hostLoginIdentity(hostLoginOf(host))));
  const added = hosts.filter((host) => logins.has(hostLoginIdentity(host)));
  const ready = freeHostIds(hosts);
  const isDone = freeHostIds(added).length === logins.size;
  const From = source === 'configuration' ? FromConfiguration : InventoryHostPicker;
  return (
    <ChangeDialog
      onClose={props.onClose}
      size="lg"
      title="Import hosts"
      description="Reads hosts and their SSH settings from ~/.ssh/config or an Ansible inventory, on the computer where Synod runs. Nothing is changed on the hosts."
      verb={`Import ${pluralizeWithCommas(chosen.length, 'host')}`}
      formButton={{ label: 'Type an address instead…', variant: 'ghost', onClick: props.onAdd }}
      order={chosen.length === 0 ? null : chosen}
      // Do not await the result: a host that does not answer must not delay confirming the other hosts' keys.
      run={async (wanted) => adding.mutate(wanted)}
      result={{
        render: () => (
          <>
            <MessageList tone="refusal" items={adding.data?.filter((reason) => reason !== null) ?? []} />
            {added.map((host) => (
              <AddedHostStatus key={host.hostId} host={host} />
            ))}
            {adding.isPending && <BusyIndicator>Connecting…</BusyIndicator>}
          </>
        ),
        buttons: () => [
          {
            label: `Check ${pluralizeWithCommas(ready.length, 'host')}`,
            variant: isDone ? 'primary' : 'plain',
            obstacle: ready.length === 0 && 'No host is reachable and unused yet.',
            onClick: () => props.onCheck(ready),
          },
        ],
      }}
    >
      <SegmentedControl
        label="Import from"
        value={source}
        onChange={(next) => {
          if (next !== source) setChosen([]);
          setSource(next);
        }}
        options={[
          { value: 'configuration', label: '~/.ssh/config' },
          { value: 'inventory', label: 'Ansible inventory' },
        ]}
      />
      <From chosen={chosen} onChange={setChosen} />
    </ChangeDialog>
  );
}

function FromConfiguration(choosing: HostSelectionProps) {
  const { data: configured, error, isPending } = useQuery(engineCalls.hosts.listConfigured.queryOptions());
  const { data: skipped = [] } = useQuery(engineCalls.hosts.listUnreadable.queryOptions());
  return (
    <>
      <FailureNote failure={error} />
      {isPending && <BusyIndicator>Reading the configuration…</BusyIndicator>}
      {configured && (
        <ImportableHosts
          label="Hosts in the SSH configuration"
          whenEmpty="~/.ssh/config lists no hosts. Patterns such as “Host *” are not imported."
          offer={{ hosts: configured, skipped, groups: [], warnings: [] }}
          {...choosing}
        />
      )}
    </>
  );
}
