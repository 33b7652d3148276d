// Programs that a run in virtual time can start. A real child process would let the clock run on without it.
import children from 'node:child_process';
import { EventEmitter } from 'node:events';
import { readFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

export type MockProgram = (
  args: readonly string[],
  /** Reads a file as the program would, also one that it inherits as `/dev/fd/N`. */
  readFile: (path: string) => string,
) => Promise<{ readonly stdout: string } | { readonly error: string }>;

const REGISTRY = Symbol.for('canary-rollout.programs');
/** A test runner may load this module anew for each file. */
const place = globalThis as { [REGISTRY]?: Map<string, MockProgram> };

const stream = (): EventEmitter => {
  const emitter = new EventEmitter();
  return Object.assign(emitter, { setEncoding: () => emitter });
};

const start = (program: MockProgram, args: readonly string[], { stdio }: children.SpawnOptions): EventEmitter => {
  const readFile = (path: string): string =>
    readFileSync(
      path.replace(/(?<=^\/dev\/fd\/)\d+$/, (number) => String(stdio?.[Number(number)])),
      'utf8',
    );
  const child = Object.assign(new EventEmitter(), { stdout: stream(), stderr: stream() });
  void program(args, readFile).then((result) => {
    if ('stdout' in result) child.stdout.emit('data', Buffer.from(result.stdout));
    else child.stderr.emit('data', `Error: ${result.error}\n`);
    child.emit('close', 'stdout' in result ? 0 : 1);
  });
  return child;
};

const install = (): Map<string, MockProgram> => {
  const programs = new Map<string, MockProgram>();
  const real = children.spawn;
  const spawn = (name: string, args: readonly string[], options: children.SpawnOptions): unknown => {
    const program = programs.get(`${options?.env?.['PATH']}/${name}`);
    return program === undefined ? real(name, args, options) : start(program, args, options);
  };
  Object.assign(children, { spawn });
  syncBuiltinESMExports();
  return programs;
};

/** A run whose PATH is `folder` starts `program` under this name. Returns what removes it again. */
export const provideProgram = (folder: string, name: string, program: MockProgram): (() => void) => {
  place[REGISTRY] ??= install();
  const programs = place[REGISTRY];
  programs.set(`${folder}/${name}`, program);
  return () => void programs.delete(`${folder}/${name}`);
};
