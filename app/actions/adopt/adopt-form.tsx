import { useHosts } from '../../live/fleet.ts';
import { HostReachability } from '../../ui/condition.tsx';
import { TextField } from '../../ui/field.tsx';

export interface AdoptFields {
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
export function AdoptForm(props: { fields: AdoptFields; onChange: (fields: AdoptFields) => void; isFixed: boolean }) {
  const { fields, onChange } = props;
  const hosts = useHosts().filter((host) => !props.isFixed || fields.hostIds.includes(host.hostId));
  const toggle = (hostId: string, chosen: boolean) =>
    onChange({
      ...fields,
      hostIds: chosen ? [...fields.hostIds, hostId] : fields.hostIds.filter((each) => each !== hostId),
    });
  return (
    <div className="grid gap-3">
      <fieldset disabled={props.isFixed}>
        <legend className="mb-1 text-xs font-medium text-dim">
          Hosts to ask. One host with a node is enough; its record names the others.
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
                checked={fields.hostIds.includes(host.hostId)}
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
            placeholder="the only one"
            hint="name or id, if the hosts have several clusters"
            value={fields.cluster}
            onChange={(event) => onChange({ ...fields, cluster: event.target.value })}
          />
        )}
        <TextField
          label="Fingerprint of its CA"
          placeholder="SHA256:…"
          hint="The other console shows it when it exports keys. If you leave this empty, Synod trusts the fingerprint that the hosts report."
          value={fields.authority}
          onChange={(event) => onChange({ ...fields, authority: event.target.value })}
        />
      </div>
    </div>
  );
}
