/** Types commands of the built command line, each in a process of its own, and kills them on the way. */
import assert from 'node:assert/strict';
import { createInterface } from 'node:readline';
import { startSynod } from '../../fixtures/cli/synod.ts';

export class Operator {
  readonly #stateDir: string;
  readonly #script: string | undefined;

  /** `script`: the command line of another build. */
  constructor(stateDir: string, script?: string) {
    this.#script = script;
    this.#stateDir = stateDir;
  }

  /** Returns the command's JSON object. Throws at another exit code. */
  async run(words: readonly string[], exitCode = 0): Promise<Record<string, unknown>> {
    const command = this.#start(words);
    const result = await command.firstObject;
    assert.equal(await command.exited, exitCode, `synod ${words.join(' ')}: ${JSON.stringify(result)}`);
    return result;
  }

  /**
   * Sends SIGKILL as soon as the command says that this step has succeeded on a host. Returns false if it had printed
   * its result by then, which a short command may. Throws if it never gets to the step.
   */
  async kill(words: readonly string[], step: string): Promise<boolean> {
    const command = this.#start(words);
    const isStep = (text: string) => text.includes(` ${step}: succeeded`);
    assert(command.process.stderr);
    createInterface(command.process.stderr).on('line', (line) => isStep(line) && command.process.kill('SIGKILL'));
    const result = await command.firstObject.catch(() => null);
    await command.exited;
    assert(isStep(command.said()), `synod ${words.join(' ')} ended before "${step}": ${JSON.stringify(result)}`);
    return result === null;
  }

  #start(words: readonly string[]) {
    process.stderr.write(`${new Date().toISOString()} synod ${words.join(' ')}\n`);
    const command = startSynod(['--state', this.#stateDir, '--json', ...words], {}, this.#script);
    command.process.stderr?.pipe(process.stderr, { end: false });
    return command;
  }
}
