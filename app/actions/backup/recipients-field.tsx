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
      hint="Public keys of age, from age-keygen. Without one of their secret keys, nobody can restore the backup."
      problem={recipientsIn(value) === null ? 'give public keys of age, which begin with "age1"' : null}
      value={value}
      onChange={(event) => onChange(event.target.value)}
    />
  );
}
