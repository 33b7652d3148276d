// Mock programs that a run in virtual time can spawn. The virtual clock would not wait for a real child process.

import children from 'node:child_process';
import { EventEmitter } from 'node:events';
import { readFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { withPlantedSecret } from '../../audit/planted-secret.ts';

export type MockProgram = (
  args: readonly string[],
  /** Reads a file as the program would, including one that it inherits as `/dev/fd/N`. */
  readFile: (path: string) => string,
) => Promise<{ readonly stdout: string } | { readonly error: string }>;

const REGISTRY = Symbol.for('canary-rollout.programs');
/** The registry is stored globally, because a test runner may reload this module for each file. */
const globalSlot = globalThis as { [REGISTRY]?: Map<string, MockProgram> };

const createMockStream = (): EventEmitter => {
  const emitter = new EventEmitter();
  return Object.assign(emitter, { setEncoding: () => emitter });
};

const spawnMockProgram = (
  program: MockProgram,
  args: readonly string[],
  { stdio }: children.SpawnOptions,
): EventEmitter => {
  const readFile = (path: string): string =>
    readFileSync(
      path.replace(/(?<=^\/dev\/fd\/)\d+$/, (number) => String(stdio?.[Number(number)])),
      'utf8',
    );
  const child = Object.assign(new EventEmitter(), { stdout: createMockStream(), stderr: createMockStream() });
  void program(args, readFile).then((result) => {
    if ('stdout' in result) child.stdout.emit('data', Buffer.from(result.stdout));
    else child.stderr.emit('data', `Error: ${withPlantedSecret(result.error)}\n`);
    child.emit('close', 'stdout' in result ? 0 : 1);
  });
  return child;
};

const installSpawnHook = (): Map<string, MockProgram> => {
  const programs = new Map<string, MockProgram>();
  const realSpawn = children.spawn;
  const spawn = (name: string, args: readonly string[], options: children.SpawnOptions): unknown => {
    const program = programs.get(`${options?.env?.['PATH']}/${name}`);
    return program === undefined ? realSpawn(name, args, options) : spawnMockProgram(program, args, options);
  };
  Object.assign(children, { spawn });
  syncBuiltinESMExports();
  return programs;
};

/**
 * Makes a run whose PATH is `folder` start `program` when it spawns `name`. Returns a function that removes the mock.
 */
export const registerMockProgram = (folder: string, name: string, program: MockProgram): (() => void) => {
  globalSlot[REGISTRY] ??= installSpawnHook();
  const programs = globalSlot[REGISTRY];
  programs.set(`${folder}/${name}`, program);
  return () => void programs.delete(`${folder}/${name}`);
};
