import { type ChangeEvent, useState } from 'react';
import { type Bounds, readDuration } from '../../../electron/contract/quantities.ts';

/** A typed duration, with the properties of its `TextField`. `ms` is undefined while the text is wrong. */
export function useDuration(first: string, bounds: Bounds) {
  const [value, setValue] = useState(first);
  const read = readDuration(value, { ...bounds, step: 1 });
  const onChange = (event: ChangeEvent<HTMLInputElement>) => setValue(event.target.value);
  return typeof read === 'number'
    ? { ms: read, field: { value, onChange } }
    : { ms: undefined, field: { value, onChange, problem: read.message } };
}
