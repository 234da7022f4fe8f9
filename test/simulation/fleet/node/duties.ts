/** The file of a simulated node's duties, by the rules of startup/duties-monitor.ts. */
import { nodeLayout } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { DutiesFile } from '../../../../cluster-node/shared/contract/services/duties.ts';
import { parseDuties } from '../../../../cluster-node/shared/migrations/duties-file.ts';
import type { VirtualProcess } from '../virtual/virtual-time.ts';
import type { Installed } from './data-folder.ts';
import { textAt } from './machine.ts';

export class Duties {
  readonly path: string;
  file: DutiesFile | null = null;
  readonly #node: Installed;
  readonly #process: VirtualProcess;
  readonly #listeners: ((file: DutiesFile | null) => void)[] = [];
  #text: string | null = null;

  /** The listeners run as part of `process`. */
  constructor(node: Installed, process: VirtualProcess) {
    this.#process = process;
    this.#node = node;
    this.path = node.at(nodeLayout.duties);
    this.poll();
  }

  get revision(): number {
    return this.file?.duties.revision ?? 0;
  }

  get areUnknown(): boolean {
    return this.file === null && this.#text !== null;
  }

  follow(listener: (file: DutiesFile | null) => void): void {
    this.#listeners.push(listener);
    this.#process.run(() => listener(this.file));
  }

  poll(): void {
    const text = textAt(this.#node.files, this.path);
    if (text === this.#text) return;
    this.#text = text;
    this.file = text === null ? null : (parseDuties(text) ?? this.file);
    for (const listener of this.#listeners) this.#process.run(() => listener(this.file));
  }
}
