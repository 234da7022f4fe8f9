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
        label="Location"
        hint="https://HOST[:PORT]/BUCKET[/PREFIX] for S3, HOST:/DIRECTORY for a host in the fleet, or a directory on this computer"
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
        {listing.isPending ? 'Searching…' : verb}
      </Button>
      <FailureNote failure={listing.error} />
    </>
  );
}

export function IdentityField({ value, onChange }: { value: string; onChange: (identity: string) => void }) {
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

export const isWholeIdentity = (text: string): boolean => /AGE-SECRET-KEY-[A-Z0-9-]{59}/.test(text);
