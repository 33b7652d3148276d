import type { Plan } from '../model/plan.ts';
import type { Rollout } from '../model/rollout.ts';
import type { WriteOutcome } from '../model/rollout-events.ts';
import type { WholeReleaseStep } from '../model/whole-release.ts';
import type { EnvironmentVariables } from './host.ts';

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
  /** Environment variables for the program, in addition to those of the job. */
  readonly extraEnv?: EnvironmentVariables;
}

/** A temporary folder that only this user can read. */
export interface PrivateFolder {
  readonly path: string;
  /** Writes a file into the folder and returns its path. The name may include subfolders. */
  writeFile(name: string, content: string | Uint8Array): string;
  /**
   * Stores a secret and returns a path for the programs that this folder's `run` starts. On Linux only they can use the
   * path, and the file has no name on disk, so a killed process leaves nothing behind. On other systems it is an
   * ordinary file in the folder.
   */
  writeSecret(content: string | Uint8Array): string;
  /** Reads the first file whose name matches, without searching subfolders. Returns null if there is none. */
  readFile(matches: (name: string) => boolean): Uint8Array | null;
  run: Tools['run'];
}

/** Gives access to the programs and files of the machine that runs the release. */
export interface Tools {
  readonly env: EnvironmentVariables;
  readonly nodePath: string;
  /** Runs a program in the workspace, without a shell. `helm` gets the action's cluster and credentials. */
  run(program: Program, args: readonly string[], options?: RunOptions): Promise<ProgramResult>;
  /** Creates a private temporary folder, and removes it when the `use` callback has finished. */
  withFolder<Value>(use: (folder: PrivateFolder) => Promise<Value>): Promise<Value>;
  /**
   * Reads a path relative to the workspace. Returns null if it cannot be read, or is neither a folder nor a regular
   * file.
   */
  readPath(path: string): { readonly kind: 'folder' } | { readonly kind: 'file'; readonly content: Uint8Array } | null;
  /**
   * Loads the manifests at a path, which may be a file, a folder or a glob pattern. For a kustomization, it returns
   * only the folder. A path outside the workspace and `runner.temp` is refused, unless it was given on the command
   * line.
   */
  loadManifests(path: string): ManifestFiles;
}

/**
 * Runs the parts of a release that go beyond the canary's Deployment. These are the migrations, the Helm upgrade, the
 * applied manifests, and the update of the workloads in the `followers` input.
 */
export interface WholeReleaseDriver {
  /**
   * Runs the tasks, such as a Helm upgrade, that are due in the given phase of a release. Before each task it calls
   * `shouldContinue`, and stops if that returns false. A `done` outcome may leave tasks for the next call. Returns null
   * once no task of the phase is left.
   */
  advance(
    rollout: Rollout,
    step: WholeReleaseStep,
    options: {
      readonly shouldContinue: () => boolean;
      readonly log: (text: string) => void;
      /** In a release of several Deployments, the plans of all members. */
      readonly members?: readonly Plan[] | undefined;
    },
  ): Promise<WriteOutcome | null>;
  /**
   * Restores the `env` values of a pod template that was loaded from the saved state, which keeps only their hashes.
   * The values are read from the release's chart or manifests. Returns null if there is nothing to restore, or if those
   * cannot be loaded.
   */
  restoreEnv(rollout: Rollout): Promise<WriteOutcome | null>;
  /** Explains why this job cannot promote the rollout. Returns null if it can. */
  explainCannotPromote(rollout: Rollout): Promise<string | null>;
}
