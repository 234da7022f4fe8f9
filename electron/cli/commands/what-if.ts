/** What `synod drill what-if` and `synod incident what-if` share. */
import { Option } from 'commander';
import {
  answerHead,
  answerRow,
  MAX_VARIANTS,
  readChange,
  type Variant,
  variantKeys,
  type WhatIfQuestion,
} from '../../contract/what-if.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { UsageError } from '../context.ts';
import { waitingFor } from '../follow.ts';
import { paragraphs } from '../lines.ts';
import { collect } from '../options.ts';
import { table } from '../table.ts';

export interface VariantOptions {
  readonly with?: string[];
}

export function variantsOption(): Option {
  return new Option(
    '--with <changes>',
    `one variant, such as nodes=5,election-timeout=1s; can be repeated. Changes: ${variantKeys.join(', ')} (default: more nodes, other timeouts, other leaders)`,
  ).argParser(collect);
}

/** Throws UsageError. */
export function variantsOf(options: VariantOptions): Variant[] | undefined {
  if ((options.with?.length ?? 0) > MAX_VARIANTS) throw new UsageError(`give --with ${MAX_VARIANTS} times at most`);
  return options.with?.map(readVariant);
}

function readVariant(text: string): Variant {
  const wrong = (why: string) => new UsageError(`--with ${text}: ${why}`);
  const variant: Variant = {};
  for (const part of text.split(',')) {
    const [, key, value = ''] = /^\s*([^=]+?)\s*=(.*)$/.exec(part) ?? [];
    if (key === undefined) throw wrong('write each change as NAME=VALUE, such as nodes=5.');
    const change = readChange(key, value);
    if (typeof change === 'string') throw wrong(`${key}: ${change}.`);
    if (Object.keys(change).some((field) => field in variant))
      throw wrong(`${key} is given twice. Repeat --with for each variant.`);
    Object.assign(variant, change);
  }
  return variant;
}

/** Sets the exit code to 1 if a variant could not be simulated. */
export async function askWhatIf(client: EngineClient, question: WhatIfQuestion) {
  const { answers, limits } = await waitingFor('the simulator', client.drills.whatIf(question));
  const ok = answers.every(({ figures }) => figures !== null);
  if (!ok) process.exitCode = 1;
  const problems = answers.flatMap(({ title, problem }) => (problem === null ? [] : `${title}: ${problem}`));
  return {
    result: { ok, seed: question.seed, answers, limits },
    lines: paragraphs([table(answerHead, answers.map(answerRow)), [...problems, ...limits]]),
  };
}
