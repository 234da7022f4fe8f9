/** Fields for the addresses of a host's nodes. They are folded away on a plain host. */
import {
  givenNetworkSchema,
  type NetworkField,
  networkFields,
  networkTexts,
} from '../../../electron/contract/host-network.ts';
import { TextField } from '../../ui/field.tsx';
import { Fold } from '../../ui/fold.tsx';

/** An empty field means its default. */
export type NetworkForm = Record<NetworkField, string>;
export const blankNetwork: NetworkForm = { peerAddress: '', clientAddress: '', listenPeer: '', listenClient: '' };

/** null: valid or empty. */
export function networkProblem(field: NetworkField, text: string): string | null {
  if (text.trim() === '') return null;
  return givenNetworkSchema.shape[field].safeParse(text).error?.issues[0]?.message ?? null;
}

export function NetworkFields({
  form,
  onChange,
}: {
  form: NetworkForm;
  onChange: (part: Partial<NetworkForm>) => void;
}) {
  return (
    <Fold
      title="Peer and client addresses"
      testId="host-network"
      startsOpen={networkFields.some((field) => form[field] !== '')}
    >
      <div className="grid grid-cols-2 gap-3">
        {networkFields.map((field) => {
          const { label, meaning, standard } = networkTexts[field];
          return (
            <TextField
              key={field}
              label={label}
              hint={`${meaning}. Empty: ${standard}`}
              problem={networkProblem(field, form[field])}
              value={form[field]}
              onChange={(event) => onChange({ [field]: event.target.value })}
            />
          );
        })}
      </div>
    </Fold>
  );
}
