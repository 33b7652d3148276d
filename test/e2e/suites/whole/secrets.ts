// Checks that errors from Helm and Kustomize leak no secret, and that their text appears only in the log.
import fs from 'node:fs';
import { join } from 'node:path';
import type { ActionInputs } from '../../harness/action.ts';
import type { HelmApp, HelmCase } from './app.ts';

/** Both passwords are made up. The second does not look random, so the action can mask it only by knowing its value. */
const PASSWORDS = ['Zq7madeUp41xVk9w', 'tuesday-walrus'] as const;

interface ToolFailure {
  readonly description: string;
  readonly inputs: ActionInputs;
  readonly files?: ActionInputs;
}

const listToolFailures = ({ chart }: HelmApp, password: string): readonly ToolFailure[] => {
  const upgrade = (args: string): ActionInputs => ({ helm: `upgrade --install shop ${chart} ${args}` });
  const kustomization = (text: string): ActionInputs => ({ 'k8s/kustomization.yaml': text });
  return [
    {
      description: 'a values file that violates the schema',
      inputs: upgrade('-f v.yaml'),
      files: { 'v.yaml': `pw: ${password}\n` },
    },
    {
      description: 'a repository URL with a password',
      inputs: { helm: 'upgrade --install shop shop --repo "http://ci:$PW@127.0.0.1:1/charts"' },
    },
    {
      description: 'a value that a template cannot use',
      inputs: upgrade('-f v.yaml'),
      files: { 'v.yaml': `deployments: ${password}\n` },
    },
    {
      description: 'a values file that is not YAML',
      inputs: upgrade('-f v.yaml'),
      files: { 'v.yaml': `password: *${password}\n` },
    },
    { description: '--set-file', inputs: upgrade('--set-file pw=pw.txt'), files: { 'pw.txt': password } },
    { description: 'a comma in --set', inputs: upgrade('--set pw="x,$PW"') },
    { description: 'broken --set-json', inputs: upgrade(`--set-json 'db={"password":"${password}"'`) },
    { description: 'a values URL with a token', inputs: upgrade('-f "http://127.0.0.1:1/v.yaml?token=$PW"') },
    {
      description: 'a token in a chart URL',
      inputs: { helm: `upgrade --install shop http://127.0.0.1:1/shop.tgz?sig=${password}` },
    },
    {
      description: 'a literal of a secretGenerator',
      inputs: { apply: 'k8s' },
      files: kustomization(`secretGenerator: [{ name: s, literals: [${password}] }]\n`),
    },
    {
      description: 'an inline patch',
      inputs: { apply: 'k8s' },
      files: kustomization(
        `configMapGenerator: [{ name: c }]\npatches:\n  - patch: |\n      stringData:\n        pw: ${password}\n`,
      ),
    },
  ];
};

const runToolErrorsCase = async (app: HelmApp): Promise<void> => {
  const { github, full } = app.context;
  fs.writeFileSync(join(app.chart, 'values.schema.json'), '{"properties":{"pw":{"type":"string","pattern":"^sk_"}}}');
  const cases = PASSWORDS.flatMap((password) =>
    listToolFailures(app, password).map((failure) => ({ ...failure, password })),
  );
  // The short form runs each failure once, alternating between the passwords.
  for (const { description, inputs, files = {}, password } of cases.filter(
    (_, index) => full || index % 2 === app.major % 2,
  )) {
    const run = await app.start({ ...inputs, comment: 'true' }, { environment: { PW: password }, files }).done;
    const [, error = ''] = /(?:Helm|Kustomize) failed: (.*)/.exec(run.log) ?? [];
    // The runner consumes `::add-mask::` commands, and does not print them.
    const log = run.log.replaceAll(/^::add-mask::.*/gm, '');
    const reports = `${run.summary}${JSON.stringify([run.outputs, github.requests])}`;
    const actual = [
      run.outputs['status'],
      error !== '',
      `${log}${reports}`.includes(password),
      reports.includes(error.slice(0, 40)),
    ];
    app.expectEqual(
      `${description}: rejected, with the tool's error only in the log and no secret leaked (${error.slice(0, 200)})`,
      actual,
      ['rejected', true, false, false],
    );
  }
};

export const SECRET_LEAK_CASES: readonly HelmCase[] = [{ name: 'errors', short: [3], play: runToolErrorsCase }];
