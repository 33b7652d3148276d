import { relative } from 'node:path';
import type { TestProject } from 'vitest/node';
import { buildActionBundle } from '../../scripts/build.ts';

/**
 * Builds the bundle, so that tests with real processes run the code that users would get from a release. Vitest
 * requires the name `setup`.
 */
export const setup = (project: TestProject): void => {
  project.config.env = {
    ...project.config.env,
    ACCEPTANCE_BUNDLE: relative(project.config.root, `${buildActionBundle()}/index.js`),
  };
};
