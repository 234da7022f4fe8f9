/** A backup location that the operator enters, with its credentials and its contents. */
import { useMutation } from '@tanstack/react-query';
import type { ScheduledBackups } from '../../../electron/contract/model/scheduled-backups.ts';
import { engineCalls } from '../../state/calls.ts';
import { Button } from '../../ui/button.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { TextField } from '../../ui/field.tsx';
import { Paragraphs } from '../../ui/prose.tsx';
import { useForm } from '../../ui/use-form.ts';
import { INCOMPLETE_FORM } from '../../words/obstacles.ts';
import { isS3Location, s3LoginFromForm, EMPTY_S3_LOGIN, S3Fields } from './s3-fields.tsx';

export function useBackupLocation() {
  const form = useForm({ ...EMPTY_S3_LOGIN, location: '' }, (values) => {
    const { location } = values;
    if (!isS3Location(location)) return location === '' ? null : { location };
    return values.accessKey === '' || values.secretKey === '' ? null : { location, login: s3LoginFromForm(values) };
  });
  const listing = useMutation(engineCalls.backups.stored.mutationOptions());
  return { form, listing };
}

/** `verb`: the text of the button that lists the location's backups. */
export function BackupLocationFields({ place, verb }: { place: ReturnType<typeof useBackupLocation>; verb: string }) {
  const { form, listing } = place;
  return (
    <>
      <TextField
        label="Location"
        hint="https://HOST[:PORT]/BUCKET[/PREFIX] for S3, HOST:/DIRECTORY for a host in the fleet, or a directory on this computer"
        {...form.field('location')}
      />
      {isS3Location(form.values.location) && <S3Fields form={form} />}
      <Button
        needsEngine
        className="justify-self-start"
        disabled={listing.isPending}
        obstacle={form.order === null && INCOMPLETE_FORM}
        onClick={() => form.order && listing.mutate(form.order)}
      >
        {listing.isPending ? 'Searching…' : verb}
      </Button>
      <FailureNote failure={listing.error} />
    </>
  );
}

export function UncheckedPlaces({ unknown }: Pick<ScheduledBackups, 'unknown'>) {
  const texts = unknown.map(({ place, reason }) => `Could not check ${place}: ${reason}.`);
  return <Paragraphs texts={texts} className="mt-1 text-unknown [overflow-wrap:anywhere]" />;
}

export function AgeIdentityField({ value, onChange }: { value: string; onChange: (identity: string) => void }) {
  return (
    <TextField
      label="Secret key (age)"
      type="password"
      hint="The key starts with AGE-SECRET-KEY-. Synod does not store the key or send it to any host."
      value={value}
      onChange={(event) => onChange(event.target.value)}
    />
  );
}

export const isCompleteAgeIdentity = (text: string): boolean => /AGE-SECRET-KEY-[A-Z0-9-]{59}/.test(text);
