import type { SuiteContext } from './shop.ts';

export interface E2eSuite {
  readonly name: string;
  /** A one-line description of the behaviour that the suite tests. */
  readonly title: string;
  /**
   * True if the suite must run alone, because it measures times or uses the whole machine. `full` means only with
   * `--full`.
   */
  readonly runsAlone: boolean | 'full';
  /** The number of releases that the suite runs at once, for scheduling it next to other suites. The default is 1. */
  readonly releases?: number;
  /** The components that `build.sh` must install for this suite, in addition to tier 1. */
  readonly components?: readonly string[];
  /** The further components that only `--full` or `--only` can need. */
  readonly fullComponents?: readonly string[];
  /** Set if the suite runs Helm 3 and 4, which `real-node/build.sh` installs. */
  readonly needsHelm?: true;
  run(context: SuiteContext): Promise<void>;
}
