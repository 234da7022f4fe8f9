import { expect, it } from 'vitest';
import * as z from 'zod';
import { installValidationMessages } from './validation-messages.ts';

installValidationMessages();

const kinds = z.discriminatedUnion('kind', [z.object({ kind: z.literal('a') }), z.object({ kind: z.literal('b') })]);

it.for<[string, z.ZodType, unknown]>([
  ['it must have at most 2 items', z.array(z.number()).max(2), [1, 2, 3]],
  ['it must have at least 1 item', z.array(z.number()).min(1), []],
  ['it must have exactly 3 characters', z.string().length(3), 'secret'],
  ['it must be at most 65,535', z.number().max(65_535), 70_000],
  ['it must be more than 0', z.number().positive(), 0],
  ['it must be a whole number', z.int(), 0.5],
  ['it is missing', z.object({ name: z.string() }), {}],
  ['it must be home or system', z.enum(['home', 'system']), 'secret'],
  ['it must be a or b', kinds, { kind: 'c' }],
  ['it cannot contain "colour"', z.strictObject({}), { colour: 'secret' }],
  ['use a shorter name', z.string().max(1, 'use a shorter name'), 'long'],
])('a value that fails validation gets the message "%s"', ([message, schema, input]) => {
  expect(schema.safeParse(input).error?.issues.map((issue) => issue.message)).toEqual([message]);
});
