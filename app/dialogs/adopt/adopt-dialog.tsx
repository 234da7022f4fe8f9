/**
 * Takes over a cluster from the signed record on its hosts. The first step only reads the record; the second adopts
 * exactly that record.
 */
import { type ReactNode } from 'react';
import type { ClusterAdoption } from '../../../electron/contract/changes/adoption.ts';
import type { TableColumns } from '../../../electron/contract/basics/table-columns.ts';
import { adoptedNodeColumns } from '../../../electron/shared/tables.ts';
import { useHosts } from '../../live/fleet.ts';
import { engineCalls } from '../../state/calls.ts';
import { HostReachability } from '../../ui/condition.tsx';
import { TextField } from '../../ui/field.tsx';
import { MessageList } from '../../ui/message-list.tsx';
import { Table } from '../../ui/table.tsx';
import { TermList } from '../../ui/term-list.tsx';
import { type FormFields, useForm } from '../../ui/use-form.ts';
import { formatDateTime } from '../../words/format.ts';
import { NOTHING_TO_CHANGE } from '../../words/obstacles.ts';
import { ChangeDialog } from '../change-dialog.tsx';
import { openClusterButton } from '../requests.ts';

/** `about`: the cluster to take over. null: the operator selects the hosts to ask. */
export function AdoptClusterDialog(props: {
  about: { hostIds: readonly string[]; cluster: string } | null;
  onClose: () => void;
}) {
  const form = useForm<AdoptFields>({
    hostIds: props.about?.hostIds ?? [],
    cluster: props.about?.cluster ?? '',
    authority: '',
  });
  const { hostIds, cluster, authority } = form.trimmed;
  const order = { hostIds: [...hostIds], cluster: cluster || null, authority: authority || null };
  return (
    <ChangeDialog
      onClose={props.onClose}
      size="lg"
      title="Adopt a cluster"
      description="Adopting lets this console manage an existing Synod cluster. Synod searches the hosts for the cluster record, a signed list of the cluster's nodes and settings. Nothing is changed on the hosts."
      verb="Adopt this record"
      testId="adopt-run"
      order={hostIds.length === 0 ? null : order}
      preview={{
        button: { label: 'Search', testId: 'adopt-look' },
        ask: engineCalls.clusters.previewAdoption.call,
        render: (found) => <AdoptionView found={found} />,
        terms: ({ standing }) => ({ obstacle: standing === 'same' && NOTHING_TO_CHANGE }),
      }}
      run={(order, { shown }) => engineCalls.clusters.adopt.call({ ...order, digest: shown.digest })}
      result={{
        render: (adopted, { newHosts }) => <Adopted adopted={adopted} added={newHosts.map(({ name }) => name)} />,
        buttons: ({ clusterId }) => [openClusterButton(clusterId, props.onClose)],
      }}
    >
      <AdoptForm form={form} isFixed={props.about !== null} />
    </ChangeDialog>
  );
}

function Adopted({ adopted, added }: { adopted: ClusterAdoption; added: readonly string[] }) {
  return (
    <div className="grid gap-2" data-testid="adopted">
      <p>
        This console has adopted {adopted.name} (version {adopted.sequence} of its cluster record).
      </p>
      {added.length > 0 && (
        <p>These hosts were added to the fleet: {added.join(', ')}. Confirm their host keys on the Fleet screen.</p>
      )}
      {!adopted.hasKey && (
        <p className="text-dim">
          This console does not have the CA key, so you cannot reconfigure, upgrade, restore or recover the cluster, or
          issue certificates. Export the key from a console that has it, then choose “Import a CA key from another
          console” in the Fleet menu.
        </p>
      )}
    </div>
  );
}

interface AdoptFields {
  readonly hostIds: readonly string[];
  /** Name or id. Empty: the hosts have only one cluster. */
  readonly cluster: string;
  /** The expected fingerprint. Empty: trust the one that the hosts show. */
  readonly authority: string;
}

/**
 * Selects the hosts to ask. One host with a node is enough, because the record names the others. `isFixed`: the cluster
 * and its hosts are already known.
 */
function AdoptForm(props: { form: FormFields<AdoptFields>; isFixed: boolean }) {
  const { form } = props;
  const { hostIds } = form.values;
  const hosts = useHosts().filter((host) => !props.isFixed || hostIds.includes(host.hostId));
  const toggle = (hostId: string, chosen: boolean) =>
    form.set({ hostIds: chosen ? [...hostIds, hostId] : hostIds.filter((each) => each !== hostId) });
  return (
    <div className="grid gap-3">
      <fieldset disabled={props.isFixed}>
        <legend className="mb-1 text-xs font-medium text-dim">
          Hosts to search. You need to select only one host of the cluster, because that host stores a list of the
          others.
        </legend>
        <div className="max-h-56 overflow-y-auto rounded-lg border border-line">
          {hosts.map((host) => (
            <label
              key={host.hostId}
              className="grid grid-cols-[20px_140px_1fr_auto] items-center gap-2 border-line px-3 py-1.5 not-first:border-t hover:bg-raise"
            >
              <input
                type="checkbox"
                className="size-4 accent-accent"
                checked={hostIds.includes(host.hostId)}
                onChange={(event) => toggle(host.hostId, event.target.checked)}
              />
              <span className="truncate font-medium">{host.name}</span>
              <span className="truncate font-mono text-xs text-dim">{host.address}</span>
              <HostReachability state={host.reachability.state} className="text-xs" />
            </label>
          ))}
        </div>
      </fieldset>
      <div className="grid grid-cols-[1fr_2fr] gap-3">
        {!props.isFixed && (
          <TextField
            label="Cluster"
            placeholder="detected automatically"
            hint="Enter a name or ID if the hosts have several clusters."
            {...form.field('cluster')}
          />
        )}
        <TextField
          label="CA fingerprint"
          placeholder="SHA256:…"
          hint="To see the fingerprint, export the CA key on a console that already manages the cluster. If you leave this empty, Synod trusts the fingerprint that the hosts report."
          {...form.field('authority')}
        />
      </div>
    </div>
  );
}

const standings: Record<ClusterAdoption['standing'], string> = {
  new: 'new to this console',
  behind: 'changed by another console since this console last read it',
  same: 'already known to this console; nothing to adopt',
};
const results = { inProgress: 'not finished', succeeded: 'succeeded', failed: 'failed' };
const stateTones = { seen: 'text-ok', absent: 'text-bad', unknown: 'text-unknown' };
const memberColumns: TableColumns<ClusterAdoption['members'][number], ReactNode> = {
  ...adoptedNodeColumns,
  host: (one) => <span className={one.hostId === null ? 'text-warn' : ''}>{adoptedNodeColumns.host(one)}</span>,
  state: (one) => <span className={stateTones[one.state]}>{adoptedNodeColumns.state(one)}</span>,
};

/** The record that would be taken over, and who wrote it. */
function AdoptionView({ found }: { found: ClusterAdoption }) {
  const { lastOperation: last } = found;
  const facts = {
    cluster: (
      <>
        <b className="font-semibold">{found.name}</b>{' '}
        <span className="font-mono text-xs text-dim">{found.clusterId}</span>, installed in {found.place} mode
      </>
    ),
    status: standings[found.standing],
    'last operation': `"${last.title}" by ${last.who}, ${formatDateTime(last.startedAtUnixMs)}: ${results[last.result]}`,
    CA: (
      <>
        <span className="font-mono text-xs break-all">{found.authority}</span>{' '}
        <span className="text-dim">{found.isAuthorityKnown ? 'known' : 'not yet known'} to this console</span>
      </>
    ),
    'CA key': found.hasKey
      ? 'available: all actions are possible'
      : 'missing: until you import the key, you cannot reconfigure, upgrade, restore or recover the cluster, or issue certificates',
    record: (
      <>
        {found.sequence}, digest <span className="font-mono text-xs break-all">{found.digest}</span>
      </>
    ),
  };
  return (
    <section aria-label="Cluster to adopt" className="grid gap-3" data-testid="adoption">
      {!found.isAuthorityKnown && found.standing !== 'same' && (
        <MessageList
          tone="warning"
          items={[
            'The CA of this cluster is new to this console. Before you adopt the cluster, compare the CA fingerprint below with the one on a console that already manages it.',
          ]}
        />
      )}
      <MessageList tone="warning" items={found.differences} />
      <TermList rows={Object.entries(facts)} className="rounded-lg border border-line bg-bg px-3 py-2.5" />
      <Table
        rows={found.members}
        columns={memberColumns}
        classes={{ node: 'font-medium', address: 'font-mono text-xs text-dim' }}
      />
    </section>
  );
}
