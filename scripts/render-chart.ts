// Renders a chart as `plan` does, for the `whole` end-to-end suite, which cannot import src/. Standard input is a JSON
// object whose `lines` are values of the `helm` input. Standard output has each line's manifest or null, and those of
// the given `flags` that the action expects to take a value.
//
//    node scripts/render-chart.ts HELM_FOLDER WORKSPACE NAMESPACE
import { json } from 'node:stream/consumers';
import { createLocalTools } from '../src/adapters/system/tools.ts';
import { createSecretMasker } from '../src/config/secrets/masker.ts';
import { createHelmClient } from '../src/releases/whole-release/helm/client.ts';
import { parseHelmCommand } from '../src/releases/whole-release/helm/command.ts';
import { helmFlagTakesValue } from '../src/releases/whole-release/helm/flags.ts';

const [helmFolder = '', workspace = '', namespace = ''] = process.argv.slice(2);
const { kubeconfig, lines, flags } = (await json(process.stdin)) as {
  kubeconfig: string;
  lines: string[];
  flags: string[];
};
const environment = { PATH: helmFolder, HOME: workspace, EMPTY: '' };
const tools = createLocalTools({
  workspace,
  tempFolder: workspace,
  env: environment,
  exportKubeconfig: () => kubeconfig,
});

const renderHelmInput = async (line: string): Promise<string | null> => {
  const command = parseHelmCommand(line, environment);
  if (!command.ok) return null;
  const clientOptions = { tools, secrets: createSecretMasker(), logToolError: () => undefined };
  const rendered = await createHelmClient({ ...clientOptions, command: command.value, namespace }).render(false);
  return rendered.ok ? (rendered.value?.manifest ?? null) : null;
};

const manifests: (string | null)[] = [];
for (const line of lines) manifests.push(await renderHelmInput(line));
process.stdout.write(JSON.stringify({ manifests, valueFlags: flags.filter(helmFlagTakesValue) }));
