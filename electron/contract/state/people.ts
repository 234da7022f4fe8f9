/** The people who may use a shared console. */
import * as z from 'zod';
import { call, optionalWhySchema, ownData } from '../model/call.ts';
import { roleSchema } from '../model/person.ts';

export const PERSONAL_LINK_HOURS = 24;

/** Only ASCII is allowed, because other characters turn into it in lower case, such as the Kelvin sign into "k". */
export const personNameSchema = z
  .string()
  .regex(
    /^[A-Za-z0-9][\w.@+'%:-]{0,254}$/,
    'must be an e-mail address, or a name of ASCII letters, digits, dots and hyphens',
  )
  .toLowerCase();

export const personViewSchema = z.object({
  name: z.string(),
  role: roleSchema,
  /** The person is not on the list, and has the role of a group at the sign-in provider. */
  isFromGroup: z.boolean(),
  /** Browsers that are signed in. */
  sessions: z.number().int(),
  /** Tabs that are connected now. */
  connections: z.number().int(),
  unusedLinks: z.number().int(),
  /** Accurate to an hour. null: no browser is signed in. */
  lastSeenAtUnixMs: z.number().nullable(),
});
export type PersonView = z.infer<typeof personViewSchema>;

export const personalLinkSchema = z.object({
  name: z.string(),
  role: roleSchema,
  /** Begins with a slash if the console's address is not known yet. */
  url: z.string(),
  expiresAtUnixMs: z.number(),
});
export type PersonalLink = z.infer<typeof personalLinkSchema>;

const namedSchema = z.object({ name: personNameSchema, why: optionalWhySchema });
export type NamedPerson = z.infer<typeof namedSchema>;
const withRoleSchema = namedSchema.extend({ role: roleSchema });
export type PersonWithRole = z.infer<typeof withRoleSchema>;

const adminCall = call({ role: 'admin', ...ownData });

export const peopleCalls = {
  /** Sorted by name. */
  list: adminCall.output(z.array(personViewSchema)),
  add: adminCall.input(withRoleSchema).output(personalLinkSchema),
  /** The person's browsers connect again with the new role. */
  setRole: adminCall.input(withRoleSchema).output(z.void()),
  /** Returns a link that signs in one more browser. */
  link: adminCall.input(namedSchema).output(personalLinkSchema),
  /** Ends the person's sessions and links. No group admits the person again. */
  remove: adminCall.input(namedSchema).output(z.void()),
};
