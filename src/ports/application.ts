import type { ApplicationStep } from '../rollout/model/application.ts';
import type { Rollout, WriteOutcome } from '../rollout/model/rollout.ts';
import type { Environment } from './host.ts';

export type ProgramResult =
  | { readonly kind: 'exited'; readonly code: number; readonly stdout: string; readonly stderr: string }
  | { readonly kind: 'not-installed' };

export type ManifestFiles =
  | { readonly kind: 'files'; readonly files: readonly { readonly path: string; readonly text: string }[] }
  | { readonly kind: 'kustomization'; readonly folder: string }
  | { readonly kind: 'refused'; readonly why: string };

export type Program = 'helm' | 'kubectl' | 'kustomize';

export interface RunOptions {
  readonly stdin?: string;
  /** Variables in addition to those of the job. */
  readonly environment?: Environment;
}

/** A temporary folder that only this user can read. */
export interface PrivateFolder {
  readonly path: string;
  /** Returns the file's path. The name may include folders. */
  writeFile(name: string, content: string | Uint8Array): string;
  /** Returns a path that only the programs of `run` can read. On Linux it has no name on disk, so a kill leaves nothing. */
  writeSecret(content: string | Uint8Array): string;
  /** Reads the first file whose name matches. Returns null if there is none. */
  readFile(matches: (name: string) => boolean): Uint8Array | null;
  run: Tools['run'];
}

/** The programs and files of the machine that the release runs on. */
export interface Tools {
  readonly environment: Environment;
  /** The path of the Node.js that runs the action. */
  readonly node: string;
  /** Without a shell, in the workspace. `helm` gets the cluster and the credentials of the action. */
  run(program: Program, args: readonly string[], options?: RunOptions): Promise<ProgramResult>;
  /** The folder is removed when `use` has ended. */
  withFolder<Value>(use: (folder: PrivateFolder) => Promise<Value>): Promise<Value>;
  /** Returns null if the path is neither a folder nor a regular file. It is relative to the workspace. */
  readPath(path: string): { readonly kind: 'folder' } | { readonly kind: 'file'; readonly content: Uint8Array } | null;
  /** A file, a folder or a glob pattern. */
  manifests(path: string): ManifestFiles;
}

/** Carries out the parts of a rollout that concern the rest of the application. */
export interface ApplicationDriver {
  /** Does what can be done now. null: the step is complete. `isWanted` is asked before each task. */
  advance(
    rollout: Rollout,
    step: ApplicationStep,
    options: { readonly isWanted: () => boolean; readonly log: (text: string) => void },
  ): Promise<WriteOutcome | null>;
  /** Puts the `env` values of the files back into a pod template that was loaded from the saved state. null: nothing to do. */
  restoreEnv(rollout: Rollout): Promise<WriteOutcome | null>;
  /** Why this job could not promote the rollout; null: it can. */
  lacks(rollout: Rollout): Promise<string | null>;
}
