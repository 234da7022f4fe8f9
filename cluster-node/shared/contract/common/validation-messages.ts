/** Describes the rule that an input breaks. No text repeats the value, which may be a secret. */
import { type $ZodRawIssue, config } from 'zod/v4/core';
import { formatList } from './wording.ts';

const TYPES: Readonly<Record<string, string>> = {
  string: 'text',
  number: 'a number',
  int: 'a whole number',
  boolean: 'true or false',
  array: 'a list',
  tuple: 'a list',
  object: 'an object',
  record: 'an object',
};

/** Replaces the validator's default messages in this process. A schema's own message still takes precedence. */
export function installValidationMessages(): void {
  config({ customError: describeRule });
}

function describeRule(issue: $ZodRawIssue): string {
  switch (issue.code) {
    case 'too_big':
      return describeBound(
        issue.exact ? 'exactly' : issue.inclusive ? 'at most' : 'less than',
        issue.maximum,
        issue.origin,
      );
    case 'too_small':
      if (issue.input === '') return 'it is empty';
      return describeBound(
        issue.exact ? 'exactly' : issue.inclusive ? 'at least' : 'more than',
        issue.minimum,
        issue.origin,
      );
    case 'invalid_type':
      return issue.input === undefined
        ? 'it is missing'
        : `it must be ${TYPES[issue.expected] ?? `of type ${issue.expected}`}`;
    case 'invalid_value':
      return `it must be ${formatList(issue.values.map(String), 'or')}`;
    case 'invalid_union':
      return Array.isArray(issue['options'])
        ? `it must be ${formatList(issue['options'].map(String), 'or')}`
        : 'it has none of the accepted forms';
    case 'invalid_format':
      return issue.format === 'regex' ? 'it has the wrong format' : `it does not have the format "${issue.format}"`;
    case 'not_multiple_of':
      return `it must be a multiple of ${issue.divisor}`;
    case 'unrecognized_keys':
      return `it cannot contain ${formatList(
        issue.keys.map((key) => `"${key}"`),
        'or',
      )}`;
    default:
      return 'it is not valid';
  }
}

function describeBound(relation: string, limit: number | bigint, origin: string): string {
  const bound = `${relation} ${limit.toLocaleString('en-US')}`;
  if (origin !== 'string' && origin !== 'array') return `it must be ${bound}`;
  return `it must have ${bound} ${origin === 'string' ? 'character' : 'item'}${limit === 1 ? '' : 's'}`;
}
