/** Parsers for the values of options. */
import { InvalidArgumentError } from 'commander';
import { readDuration, type Unreadable } from '../contract/quantities.ts';

/** The value that was read, or commander's error with the cause. */
export function accepted(value: number | Unreadable): number {
  if (typeof value === 'number') return value;
  throw new InvalidArgumentError(`${value.message}.`);
}

/** A duration in whole milliseconds, which is also what a number without a unit means. */
export function milliseconds({ min, max }: { min: number; max: number }): (text: string) => number {
  return (text) => accepted(readDuration(text, { bare: 'ms', min, max, step: 1 }));
}
