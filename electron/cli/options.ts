/** Rules for the options of all commands. */
import type { Command } from 'commander';
import { UsageError } from './context.ts';

/** For options that can be repeated: collects all values. */
export function collect(value: string, before: string[] = []): string[] {
  return [...before, value];
}

/** For options with comma-separated values: repeating the option adds values. */
export function joinByComma(value: string, before?: string): string {
  return before === undefined ? value : `${before},${value}`;
}

/** Options whose value may be empty, because it is free text. */
const FREE_TEXT = /<(text|words)>$/;

/**
 * Warns of a repeated option that takes one value: the last wins. Refuses empty values, which are often unset variables
 * in scripts, with UsageError.
 */
export function checkOptionValues(command: Command, warn: (text: string) => void): void {
  for (const option of command.options.filter(({ required }) => required)) {
    const takesOne = option.parseArg !== collect && option.parseArg !== joinByComma;
    let isGiven = false;
    command.on(`option:${option.name()}`, (value: unknown) => {
      if (value === '' && !FREE_TEXT.test(option.flags)) throw new UsageError(`${option.long} has an empty value`);
      if (isGiven && takesOne) warn(`warning: ${option.long} was given more than once. The last value is used.`);
      isGiven = true;
    });
  }
  for (const one of command.commands) checkOptionValues(one, warn);
}
