/** The recording of the previous release, and what can be compared with it without running a command. */
import { readFileSync } from 'node:fs';
import type { Command } from 'commander';
import { describe, expect, test } from 'vitest';
import * as z from 'zod';
import { createCliProgram } from '../../../electron/cli/program.ts';
import { incidentSchema } from '../../../electron/contract/incidents/incidents.ts';
import { clusterViewSchema } from '../../../electron/contract/model/model.ts';
import { hostHealthSchema } from '../../../electron/contract/monitoring/host-health.ts';
import { auditEntrySchema } from '../../../electron/contract/state/audit.ts';
import { personalLinkSchema, personViewSchema } from '../../../electron/contract/state/people.ts';
import { COMMIT_OF } from '../../fixtures/released-bundle.ts';
import { type Call, readCalls } from '../../fixtures/released/calls.ts';
import { breaksOf, outcomeOf, withPromisedFields } from '../../fixtures/released/outcome.ts';
import { expanded, isCallOf, promised } from '../../fixtures/released/promised.ts';
import { readRecording } from '../../fixtures/released/recording.ts';

/** Hidden options count, and so do those of the commands above, which may stand anywhere in a call. */
function commandsOf(command: Command, path = 'synod', above: readonly string[] = []): string[] {
  const options = [...above, ...command.options.map(({ long, required }) => `${long}${required ? ' <>' : ''}`)];
  const below = command.commands.flatMap((one) => commandsOf(one, `${path} ${one.name()}`, options));
  return [path, ...options.map((option) => `${path} ${option}`), ...below];
}

const today = new Set(commandsOf(createCliProgram('0', {})));

describe('the CLI of the previous release', () => {
  const { surface, outcomes } = readRecording();
  const calls = readCalls().filter((step) => 'name' in step);

  test('has no command or option that the current version lacks', () => {
    expect(surface.filter((entry) => !today.has(entry))).toEqual([]);
  });

  test('has a recorded exit code and output for each command line in the compatibility list calls.txt', () => {
    expect(outcomes.map(({ call }) => call)).toEqual(calls.map(({ name }) => name));
  });

  test('has no command that the compatibility list calls.txt leaves out', () => {
    const commands = surface.filter((entry) => /^synod( [a-z][a-z-]*)+$/.test(entry));
    const lines = calls.map(({ words }) => `synod ${words.join(' ')} `);
    expect(commands.filter((command) => !lines.some((line) => line.startsWith(`${command} `)))).toEqual([]);
  });
});

describe('the JSON fields that the manual promises to scripts', () => {
  const { outcomes } = readRecording();
  const status = z.object({ clusters: z.array(clusterViewSchema) });
  /** For the fields that need what the lab lacks, such as drives and sites. */
  const schemas: Record<string, z.ZodType> = {
    status,
    'cluster status': status,
    'cluster list': z.object({ clusters: z.array(clusterViewSchema.extend({ versions: z.array(z.string()) })) }),
    'host health': z.object({ hosts: z.array(hostHealthSchema) }),
    audit: z.object({ entries: z.array(auditEntrySchema) }),
    'incident list': z.object({ incidents: z.array(incidentSchema) }),
    'people add': personalLinkSchema,
    'people link': personalLinkSchema,
    'people list': z.object({ people: z.array(personViewSchema) }),
  };

  function pathsIn(schema: unknown, path = ''): string[] {
    if (typeof schema !== 'object' || schema === null) return [];
    const { properties = {}, items, anyOf = [], oneOf = [] } = schema as z.core.JSONSchema.JSONSchema;
    return [
      path.slice(1),
      ...[...anyOf, ...oneOf].flatMap((one) => pathsIn(one, path)),
      ...pathsIn(items, `${path}[]`),
      ...Object.entries(properties).flatMap(([name, one]) => pathsIn(one, `${path}.${name}`)),
    ];
  }

  function knownPathsOf(command: string | null): Set<string> {
    const schema = schemas[command ?? ''];
    const recorded = outcomes.filter(({ call }) => command === null || isCallOf(command, call));
    return new Set([
      ...recorded.flatMap(({ fields }) => Object.keys(fields)),
      ...pathsIn(schema && z.toJSONSchema(schema, { unrepresentable: 'any' })),
    ]);
  }

  test('are the only fields kept in the recorded CLI output of the previous release', () => {
    expect(outcomes.map(withPromisedFields)).toEqual(outcomes);
  });

  test('each appear in the recorded CLI output of the previous release or in the current API schema', () => {
    const missing = promised.flatMap(({ commands, paths }) =>
      (commands.length === 0 ? [null] : commands).flatMap((command) => {
        const known = knownPathsOf(command);
        return paths.filter((path) => !known.has(path)).map((path) => `${command ?? 'any'}: ${path}`);
      }),
    );
    expect(missing).toEqual([]);
  });

  test("are expanded from the manual's notation with nested braces", () => {
    expect(expanded('a[].{b, c.{d, e}}.f').toSorted()).toEqual(['a[].b.f', 'a[].c.d.f', 'a[].c.e.f']);
    expect(promised).toContainEqual({ commands: ['kv list'], paths: ['entries[].key'] });
  });
});

describe('the version in package.json', () => {
  const read = (name: string) => readFileSync(new URL(`../../../${name}`, import.meta.url), 'utf8');
  const { version } = JSON.parse(read('package.json')) as { version: string };
  const versions = [...Object.keys(COMMIT_OF), version];

  test('is higher than every released version', () => {
    expect(version).toMatch(/^\d+\.\d+\.\d+$/);
    expect(versions).toEqual([...new Set(versions)].sort(new Intl.Collator('en', { numeric: true }).compare));
  });

  test('is the first heading in the changelog, followed by the released versions', () => {
    expect(read('CHANGELOG.md').match(/(?<=^## )\S+/gm)).toEqual(versions.toReversed());
  });
});

describe('the comparison of JSON output with the previous release', () => {
  const result = { ok: true, took: 5, last: { state: 'done' }, nodes: [{ name: 'a', standing: 'voter' }] };
  const breaks = (change: object, marks: Call['marks'] = [], exitCode = 0) => {
    const call = { name: 'a call', words: [], stdin: null, marks };
    const outcome = (printed: object, code: number) =>
      outcomeOf({ call, exitCode: code, stdout: JSON.stringify(printed), stderr: '' });
    return breaksOf(outcome(result, 0), outcome({ ...result, ...change }, exitCode), call);
  };

  test('allows new fields and changed values', () => {
    expect(breaks({ took: 6, more: 1, nodes: [{ name: 'b', standing: 'voter', more: 1 }] })).toEqual([]);
  });

  test.for([
    [{ took: undefined }, 'took is missing'],
    [{ took: '5' }, 'took number is string'],
    [{ last: { state: 'over' } }, "last.state 'done' is 'over'"],
    [{ nodes: [{ standing: 'voter' }] }, 'nodes[].name is missing'],
  ] as const)('reports the difference %j, even for a command that shows measurements', ([change, found]) => {
    expect([breaks(change), breaks(change, ['measured'])]).toEqual([[found], [found]]);
  });

  test.for([
    [{ last: null }, 'last object is null'],
    [{ nodes: [] }, 'nodes[] is missing'],
    [{ nodes: [{ name: 'a', standing: 'learner' }] }, "nodes[].standing 'voter' is 'learner'"],
  ] as const)('reports the difference %j, unless the command shows measurements', ([change, found]) => {
    expect([breaks(change), breaks(change, ['measured'])]).toEqual([[found], []]);
  });

  test('reports a changed exit code', () => expect(breaks({}, ['measured'], 1)).toEqual(['exit code 0 is 1']));
});
