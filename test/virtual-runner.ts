import { pathToFileURL } from 'node:url';
import { TestRunner } from 'vitest';

/**
 * Vitest evaluates a setup file again for each test file by importing it as `?vitest=${Date.now()}`. The virtual clock repeats
 * its instants, so Node would return a cached module: no hook of virtual.ts is registered, time stands still, and the first
 * timer of the file never fires. A counter does not repeat.
 */
// biome-ignore lint/style/noDefaultExport: Vitest loads a runner by its default export
export default class VirtualRunner extends TestRunner {
  /** Static, because a worker gets a new runner for each file when there are several workers. */
  static #setups = 0;

  override importFile(path: string, source: 'collect' | 'setup'): unknown {
    if (source !== 'setup') return super.importFile(path, source);
    VirtualRunner.#setups += 1;
    return import(`${pathToFileURL(path).href}?setup=${VirtualRunner.#setups}`);
  }
}
