import { ageRecipientsSchema } from '../../../cluster-node/shared/contract/services/backups.ts';
import { TextField } from '../../ui/field.tsx';
import type { FormFields } from '../../ui/use-form.ts';

/** null: an entry is not an age public key. */
export function parseAgeRecipients(text: string): string[] | null {
  return ageRecipientsSchema.safeParse(text.split(/[\s,]+/).filter(Boolean)).data ?? null;
}

export function AgeRecipientsField(field: ReturnType<FormFields<object>['field']>) {
  return (
    <TextField
      label="Encrypt to"
      placeholder="not encrypted"
      hint="Enter public keys created with age-keygen. The backup cannot be restored without one of the matching secret keys."
      {...field}
      problem={parseAgeRecipients(field.value) === null ? 'enter age public keys, which start with "age1"' : null}
    />
  );
}
