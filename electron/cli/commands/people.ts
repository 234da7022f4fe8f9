/** The people who may use a shared console. */
import { ROLES } from '../../contract/model/person.ts';
import {
  PERSONAL_LINK_HOURS,
  type PersonalLink,
  personNameSchema,
  type PersonView,
} from '../../contract/state/people.ts';
import { defineCommand, defineCommandGroup } from '../parsing/command.ts';
import { auditReasonOption, parseOrThrow } from '../parsing/options.ts';
import { printNote, printResult } from '../printing/result.ts';
import { formatTable } from '../printing/table.ts';
import { formatSecond } from '../printing/times.ts';
import type { GlobalOptions } from '../starting/global-options.ts';

const parseName = ({ name }: { name: string }) => parseOrThrow(personNameSchema, name, 'the name');

export const peopleCommands = [
  defineCommandGroup('people', 'manage who may use a shared console'),
  defineCommand('people add <name>', {
    about: 'add a person, and print a link that signs in one browser',
    args: { name: 'for single sign-on, the e-mail address' },
    options: {
      '--role <role>': { about: "the person's role", choices: ROLES, isRequired: true },
      ...auditReasonOption,
    },
    engine: 'anew',
    isOnDemand: true,
    prepare: parseName,
    run: async (given, client, name) => printLink(given, await client.people.add({ name, role: given.role })),
  }),
  defineCommand('people list', {
    about: 'list the people with their roles, and who is signed in',
    engine: 'reading',
    isOnDemand: true,
    async run(given, client) {
      const people = await client.people.list();
      printResult(
        given,
        { people },
        () =>
          formatTable(people, {
            name: (one) => one.name,
            role: (one) => (one.isFromGroup ? `${one.role} (from a group)` : one.role),
            'signed-in browsers': (one) => one.sessions,
            'last seen': lastSeenOf,
            'unused links': (one) => one.unusedLinks,
          }) ?? 'There are no people. To add one: synod people add NAME --role viewer',
      );
    },
  }),
  defineCommand('people set-role <name> <role>', {
    about: "change a person's role, also in open browsers",
    args: { role: { about: 'the new role', choices: ROLES } },
    options: auditReasonOption,
    isOnDemand: true,
    prepare: parseName,
    async run(given, client, name) {
      await client.people.setRole({ name, role: given.role });
      printResult(given, { name, role: given.role }, () => `${name} now has the role ${given.role}.`);
    },
  }),
  defineCommand('people link <name>', {
    about: 'print a link that signs in one more browser',
    options: auditReasonOption,
    isOnDemand: true,
    prepare: parseName,
    run: async (given, client, name) => printLink(given, await client.people.link({ name })),
  }),
  defineCommand('people remove <name>', {
    about: 'remove a person, and end their sessions and links',
    options: auditReasonOption,
    isOnDemand: true,
    prepare: parseName,
    async run(given, client, name) {
      await client.people.remove({ name });
      printResult(given, { name }, () => `${name} was removed and signed out. Operations that they began continue.`);
    },
  }),
];

function lastSeenOf({ connections, lastSeenAtUnixMs }: PersonView): string {
  if (connections > 0) return 'now';
  return lastSeenAtUnixMs === null ? '-' : formatSecond(lastSeenAtUnixMs);
}

function printLink(given: GlobalOptions, link: PersonalLink): void {
  printResult(given, link, () => link.url);
  printNote(`This link signs in one browser as ${link.name} (${link.role}), within ${PERSONAL_LINK_HOURS} hours.`);
  if (link.url.startsWith('/'))
    printNote("The console's address is not known yet. Start synod serve, and put its address before the link.");
}
