import { recipientsSchema } from '../../../cluster-node/shared/contract/services/backups.ts';
import { TextField } from '../../ui/field.tsx';

/** null: one of them is no public key of age. */
export function recipientsIn(text: string): string[] | null {
  return recipientsSchema.safeParse(text.split(/[\s,]+/).filter(Boolean)).data ?? null;
}

export function RecipientsField({ value, onChange }: { value: string; onChange: (value: string) => void }) {
  return (
    <TextField
      label="Encrypt to"
      placeholder="not encrypted"
      hint="Enter public keys created with age-keygen. The backup cannot be restored without one of the matching secret keys."
      problem={recipientsIn(value) === null ? 'enter age public keys, which start with "age1"' : null}
      value={value}
      onChange={(event) => onChange(event.target.value)}
    />
  );
}
