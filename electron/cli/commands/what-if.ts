/** Turns an incident into a drill, and simulates either on variants of its cluster. */
import { MAX_DRILL_SEED } from '../../contract/drills/drills.ts';
import {
  whatIfResultColumns,
  incidentDrillCaveats,
  simulationWarnings,
  MAX_WHAT_IF_VARIANTS,
  parseVariantChange,
  type WhatIfVariant,
  whatIfVariantKeys,
  type WhatIfRequest,
} from '../../contract/drills/what-if.ts';
import { writeWholeFileSync } from '../../engine/state/computer/whole-file.ts';
import { FailureError } from '../../engine/state/failures/failure.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { withActualCommandName, formatSynodCommand } from '../printing/rerun-command.ts';
import { defineCommand } from '../parsing/command.ts';
import { UsageError } from '../printing/errors.ts';
import { printResult } from '../printing/result.ts';
import { withWaitIndicator } from '../running/progress.ts';
import { resolveLocalPath } from '../starting/local-path.ts';
import { awaitObservedCluster } from '../running/observed.ts';
import { repeatedOption, integerParser } from '../parsing/options.ts';
import { outputFileError } from '../running/output-file.ts';
import { printRawData } from '../printing/output.ts';
import { formatTable } from '../printing/table.ts';
import { drillArgument, drillOptions, findDrillWithSeed } from './drill-run.ts';
import { findIncident, localTimeZone } from './incident.ts';

const variantsOption = {
  '--with <changes>': repeatedOption(
    `settings to change in the simulation, such as nodes=5,election-timeout=1s; the available settings are ${whatIfVariantKeys.join(', ')} (by default, Synod simulates more nodes, other timeouts and other leaders)`,
  ),
};

export const whatIfCommands = [
  defineCommand('drill what-if <drill>', {
    about: 'simulate a drill with different settings and cluster layouts',
    args: drillArgument,
    options: { ...drillOptions, ...variantsOption },
    async run(given, client) {
      const file = await findDrillWithSeed(client, given.drill, given);
      const { clusterId } = await awaitObservedCluster(client, given.cluster);
      const { result, lines } = await askWhatIf(client, { ...file, clusterId }, given.with);
      printResult(given, result, () => lines);
    },
  }),
  defineCommand('incident what-if <id>', {
    about:
      'replay a past incident in a simulator, to see how other settings or another set of nodes would change the write downtime; the cluster is not affected',
    options: {
      ...variantsOption,
      '--seed <number>': {
        about: 'random seed for the simulation (default: 1)',
        parse: integerParser(0, MAX_DRILL_SEED),
      },
    },
    isOnDemand: true,
    async run({ seed = 1, ...given }, client) {
      const drill = await imitate(client, given.id);
      const { name: source, text, clusterId, speed } = drill;
      const { result, lines } = await askWhatIf(client, { source, text, clusterId, speed, seed }, given.with);
      const doubts = simulationWarnings(drill, result.answers);
      printResult(given, { ...result, doubts, drill }, () => [
        drill.sentence,
        incidentDrillCaveats(drill),
        doubts,
        '',
        lines,
      ]);
    },
  }),
  defineCommand('incident drill <id>', {
    about: 'print a drill (chaos test) that imitates an incident, and list the aspects that the drill cannot reproduce',
    options: {
      '--out <file>': 'write the drill to this file instead of printing it',
      '--save': 'save the drill for "drill run" under the name incident-ID, instead of printing it',
      '--replace': 'overwrite an existing file or saved drill',
    },
    isOnDemand: true,
    async run({ out, save, replace = false, ...given }, client) {
      const drill = await imitate(client, given.id);
      const { name, text } = drill;
      if (save) await client.drills.save({ text, source: name, replace });
      if (out) writeDrill(out, text, replace);
      if (!out && !save && !given.json) return printRawData(text);
      const check = formatSynodCommand(['drill', 'check', name, '--cluster', drill.cluster]);
      printResult(given, drill, () => [
        drill.sentence,
        incidentDrillCaveats(drill),
        out ? `The drill is in ${out}.` : [],
        save ? `Saved as ${name}. To see what it would do: ${check}` : [],
      ]);
    },
  }),
];

async function askWhatIf(client: EngineClient, question: WhatIfRequest, changes: string[] | undefined) {
  if (changes && changes.length > MAX_WHAT_IF_VARIANTS)
    throw new UsageError(`--with can be specified at most ${MAX_WHAT_IF_VARIANTS} times`);
  const variants = changes?.map(readVariant);
  const { answers, limits } = await withWaitIndicator(
    'running the simulator',
    client.drills.whatIf({ ...question, variants }),
  );
  const problems = answers.flatMap(({ title, problem }) => (problem === null ? [] : `${title}: ${problem}`));
  return {
    result: { ok: answers.every(({ figures }) => figures !== null), seed: question.seed, answers, limits },
    lines: [formatTable(answers, whatIfResultColumns) ?? [], '', problems, limits],
  };
}

function readVariant(text: string): WhatIfVariant {
  const wrong = (why: string) => new UsageError(`--with ${text}: ${why}`);
  const variant: WhatIfVariant = {};
  for (const part of text.split(',')) {
    const [, key, value = ''] = /^\s*([^=]+?)\s*=(.*)$/.exec(part) ?? [];
    if (key === undefined) throw wrong('write each change as NAME=VALUE, such as nodes=5.');
    const change = parseVariantChange(key, value);
    if (typeof change === 'string') throw wrong(`${key}: ${change}.`);
    if (Object.keys(change).some((field) => field in variant))
      throw wrong(`${key} is given twice. Repeat --with for each variant.`);
    Object.assign(variant, change);
  }
  return variant;
}

/** Throws UsageError, and FailureError `notImitated`. */
async function imitate(client: EngineClient, id: string) {
  const { incident, cluster, period } = await findIncident(client, id);
  const impossible = (...reasons: string[]) =>
    new FailureError({
      kind: 'notImitated',
      message: [`No drill can imitate incident ${id}.`, ...reasons].join(' '),
      nextStep: `Write a drill manually. For an example: ${withActualCommandName('synod drill show leader-alone')}`,
    });
  if (cluster === undefined)
    throw impossible('The incident does not belong to a cluster in the fleet, so there are no recordings.');
  if (!period) throw impossible('Certificate and backup problems cannot be injected as faults.');
  const imitation = await client.drills.imitate({
    period: { ...period, timeZone: localTimeZone() },
    incidentId: incident.incidentId,
  });
  if (imitation.text === null) throw impossible(imitation.sentence, ...incidentDrillCaveats(imitation));
  return { ...imitation, text: imitation.text, clusterId: cluster.clusterId, cluster: cluster.name };
}

function writeDrill(out: string, text: string, replace: boolean): void {
  try {
    writeWholeFileSync(resolveLocalPath(out), text, replace ? 'overwrite' : 'refuse');
  } catch (error) {
    throw outputFileError(out, error, ', or add --replace');
  }
}
