// Generates action.yml from the input and output definitions. Run it with `node scripts/action.ts`.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { INPUTS } from '../src/config/inputs/inputs.ts';
import { ACTION_OUTPUTS } from '../src/config/inputs/outputs.ts';

const inputs = Object.fromEntries(
  INPUTS.map((input) => [
    input.name,
    {
      description: input.description,
      required: false,
      ...(input.actionDefault === null ? {} : { default: input.actionDefault }),
    },
  ]),
);

const outputs = Object.fromEntries(ACTION_OUTPUTS.map((output) => [output.name, { description: output.description }]));

/**
 * Renders action.yml. No input is `required`, because the runner does not enforce that, and the config file may hold
 * the value.
 */
export const renderActionYml = (): string =>
  `# Written by scripts/action.ts from src/config/inputs/inputs.ts and outputs.ts.\n${stringify(
    {
      name: 'Canary Rollout',
      description:
        'Canary releases on Kubernetes with metric analysis and automatic rollback, without installing a controller.',
      author: 'The Canary Rollout authors',
      branding: { icon: 'trending-up', color: 'green' },
      inputs,
      outputs,
      runs: { using: 'node24', main: 'dist/index.js', post: 'dist/post.js', 'post-if': 'always()' },
    },
    { lineWidth: 0 },
  )}`;

if (import.meta.main) writeFileSync(join(import.meta.dirname, '../action.yml'), renderActionYml());
