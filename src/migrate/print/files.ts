import type { ConfigFile } from '../../config/file.ts';
import { expression, type Inputs, type Keys } from '../row.ts';
import { CONFIG_PATH, yamlOf } from './check.ts';

export const CHECKOUT = 'actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1';

export interface Naming {
  /** Fit for the name of a file. */
  readonly name: string;
  /** The usual paths can be those of one release only. */
  readonly isAlone: boolean;
  /** This action, as the workflow that runs it names it. */
  readonly action: string;
}

const permissionsOf = (inputs: Inputs): string => {
  const needsToken = Object.keys(inputs).some((key) => key.endsWith('-login'));
  return `permissions: { contents: read, pull-requests: write, statuses: write${needsToken ? ', id-token: write' : ''} }`;
};

const stepsOf = (action: string, command: string, inputs: Inputs): string => `    runs-on: ubuntu-latest
    steps:
      - uses: ${CHECKOUT}
        with:
          persist-credentials: false
      - uses: ${action}
        with:
          command: ${command}
${yamlOf(inputs).replace(/^(?=.)/gm, ' '.repeat(10))}`;

const workflowOf = (inputs: Inputs, { name, action }: Naming): string => `name: release ${name}
on:
  push:
    branches: [main]
${permissionsOf(inputs)}
concurrency: { group: release-${name}, cancel-in-progress: false }
jobs:
  release:
    # needs: build # your job that pushes the image
${stepsOf(action, 'plan # remove after reviewing the plan', inputs)}`;

/** Without a concurrency group, so that it never waits in a queue. */
const rollbackOf = ({ image: _, ...inputs }: Inputs, { name, action }: Naming): string => `name: roll back ${name}
on: workflow_dispatch
${permissionsOf(inputs)}
jobs:
  rollback:
${stepsOf(action, 'rollback', { 'skip-analysis': 'true', ...inputs })}`;

/** The config file and the workflows. */
export const filesOf = (config: Keys, inputs: Inputs, naming: Naming, hasRollback: boolean): readonly ConfigFile[] => {
  const { name, isAlone } = naming;
  const path = isAlone ? CONFIG_PATH : `.github/canary/${name}.yml`;
  const given = { ...(isAlone ? {} : { config: path }), ...inputs, kubeconfig: expression('secrets.KUBECONFIG') };
  return [
    { path, text: yamlOf(config) },
    { path: `.github/workflows/release-${name}.yml`, text: workflowOf(given, naming) },
    ...(hasRollback ? [{ path: `.github/workflows/rollback-${name}.yml`, text: rollbackOf(given, naming) }] : []),
  ];
};
