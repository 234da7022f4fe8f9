/** A store that the operator names, with its login, and what it holds. */
import { useMutation } from '@tanstack/react-query';
import { useState } from 'react';
import { calls } from '../../state/calls.ts';
import { Button } from '../../ui/button.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { TextField } from '../../ui/field.tsx';
import { loginOf, NO_LOGIN, S3Fields } from './s3-fields.tsx';

export function usePlace() {
  const [location, setLocation] = useState('');
  const [typed, setTyped] = useState(NO_LOGIN);
  const listing = useMutation(calls.backups.stored.mutationOptions());
  return { location, setLocation, typed, setTyped, listing };
}

/** `verb`: the text of the button that lists it. */
export function PlaceFields({ place, verb }: { place: ReturnType<typeof usePlace>; verb: string }) {
  const { location, setLocation, typed, setTyped, listing } = place;
  const isS3 = /^https?:\/\//.test(location.trim());
  const isWhole = location.trim() !== '' && (!isS3 || (typed.accessKey !== '' && typed.secretKey !== ''));
  return (
    <>
      <TextField
        label="Place"
        hint="https://HOST[:PORT]/BUCKET[/PREFIX] for S3, HOST:/FOLDER for a host of the fleet, or a folder on this computer"
        value={location}
        onChange={(event) => setLocation(event.target.value)}
      />
      {isS3 && <S3Fields typed={typed} onChange={setTyped} />}
      <Button
        needsEngine
        className="justify-self-start"
        disabled={!isWhole || listing.isPending}
        onClick={() => listing.mutate({ location: location.trim(), ...(isS3 && { login: loginOf(typed) }) })}
      >
        {listing.isPending ? 'Looking…' : verb}
      </Button>
      <FailureNote failure={listing.error} />
    </>
  );
}

export function IdentityField({ value, onChange }: { value: string; onChange: (identity: string) => void }) {
  return (
    <TextField
      label="Secret key of age"
      type="password"
      hint="It begins with AGE-SECRET-KEY-. It is not kept, and no host gets it."
      value={value}
      onChange={(event) => onChange(event.target.value)}
    />
  );
}

export const isWholeIdentity = (text: string): boolean => /AGE-SECRET-KEY-[A-Z0-9-]{59}/.test(text);
