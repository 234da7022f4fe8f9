import { useQuery } from '@tanstack/react-query';
import { engineCalls } from '../../state/calls.ts';
import { FailureNote } from '../../ui/failure-note.tsx';
import { SelectField } from '../../ui/field.tsx';
import { formatDate } from '../../words/format.ts';

/** Cannot clash with the name of an intermediate CA, which never contains a space. */
const OWN = 'own CA';

interface Props {
  /** The name of an intermediate. null: the cluster's own CA. undefined: as before. */
  readonly value: string | null | undefined;
  readonly onChange: (ca: string | null | undefined) => void;
  /** The cluster already exists, so it can keep its current CA. */
  readonly canKeep?: boolean;
}

/** Chooses who signs the certificates that nodes show to clients. */
export function CaChoice({ value, onChange, canKeep = false }: Props) {
  const { data = [], error } = useQuery(engineCalls.cas.list.queryOptions());
  const kept = data.flatMap(({ name, signed }) =>
    signed === null
      ? []
      : { value: name, label: `${name}: ${signed.subject}, until ${formatDate(signed.untilUnixMs)}` },
  );
  return (
    <div>
      <SelectField
        label="CA that signs the nodes' client-facing certificates"
        value={value === null ? OWN : (value ?? '')}
        options={[
          ...(canKeep ? [{ value: '', label: 'Unchanged' }] : []),
          { value: OWN, label: "The cluster's own CA" },
          ...kept,
        ]}
        onChange={({ target }) => onChange(target.value === OWN ? null : target.value || undefined)}
      />
      <p className="mt-1 text-xs text-faint">
        To use your company's intermediate CA, first add it under “Manage company CAs” in the Fleet menu.
      </p>
      <FailureNote failure={error} className="mt-2" />
    </div>
  );
}
