import { execFile } from 'node:child_process';
import { parse } from 'yaml';
import { type ActionInputs, type ActionRun, startAction } from '../../harness/action.ts';
import { getValueAtPath } from '../../harness/json.ts';
import type { E2eShop, SuiteContext } from '../../harness/shop.ts';
import { BIN, PROMETHEUS_URL } from '../../stack/settings.ts';

/** Returns the job summary's code blocks in this language, as a user would copy them. */
export const listSummaryCodeBlocks = ({ summary }: ActionRun, language: string): readonly string[] =>
  [...summary.matchAll(new RegExp(`^\`\`\`${language}\\n(.*?)^\`\`\`$`, 'gms'))].map(([, text = '']) => text);

export interface ScriptResult {
  readonly isDone: boolean;
  readonly output: string;
}

/** Runs the printed script unchanged, with a real shell and a real kubectl. */
export const runPrintedScript = ({ stack }: SuiteContext, script: string): Promise<ScriptResult> =>
  new Promise((resolve) => {
    const env = { PATH: `${BIN}:${process.env['PATH']}`, KUBECONFIG: stack.kubeconfig, HOME: stack.folders.run };
    execFile('sh', ['-c', script], { env, timeout: 300_000 }, (error, _, output) =>
      resolve({ isDone: error === null, output }),
    );
  });

/**
 * Runs the printed workflow's step with the printed config file. `overrides` holds the inputs that the user changes.
 */
export const runPrintedWorkflow = (
  context: SuiteContext,
  shop: E2eShop,
  migrateRun: ActionRun,
  commit: string,
  overrides: ActionInputs,
): Promise<ActionRun> => {
  const [config = '', workflow = ''] = listSummaryCodeBlocks(migrateRun, 'yaml');
  const values: ActionInputs = {
    'github.sha': commit,
    'secrets.KUBECONFIG': shop.kubeconfig,
    'secrets.PROMETHEUS_URL': PROMETHEUS_URL,
  };
  const inputs = Object.entries(
    getValueAtPath(parse(workflow), 'jobs', 'release', 'steps', 1, 'with') as ActionInputs,
  ).map(([name, text]) => [name, text.replace(/\$\{\{ (.*?) \}\}/g, (_, key: string) => values[key] ?? '')]);
  const finalInputs = { ...Object.fromEntries(inputs), config: 'canary.yml', ...overrides };
  return startAction(finalInputs, context.github.url, null, {}, { 'canary.yml': config }).done;
};
