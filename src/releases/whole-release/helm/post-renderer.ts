// Makes Helm apply manifests that were rendered earlier. A post-renderer is the only way to do that in Helm.
import type { PrivateFolder, RunOptions } from '../../../base/ports/whole-release.ts';
import { ok } from '../../../base/util/units.ts';
import type { HelmFlag } from './flags.ts';
import { type AsyncHelmResult, type HelmContext, reportHelmFailure, runHelm } from './program.ts';

export interface RenderedManifests {
  readonly manifest: string;
  readonly hookManifests: readonly string[];
}

export const POST_RENDERER_FLAGS: readonly string[] = ['--post-renderer', '--post-renderer-args'];

const PLUGIN_NAME = 'canary-rollout-rendered';
const PRINT_FILE_SCRIPT = `process.stdin.resume().on('end', () => process.stdout.write(require('node:fs').readFileSync(process.argv[2])));\n`;

/**
 * In Helm 3, a post-renderer is an executable and does not receive hooks. In Helm 4, it is a plugin and receives the
 * hooks too.
 */
export const writeHelmPostRenderer = async (
  context: HelmContext,
  folder: PrivateFolder,
  { manifest, hookManifests }: RenderedManifests,
): AsyncHelmResult<{ readonly flags: readonly HelmFlag[]; readonly options: RunOptions }> => {
  const version = await runHelm(context, context.tools, ['version', '--short']);
  if (version.kind !== 'succeeded') return reportHelmFailure(context, version, 'report its version');
  const script = folder.writeFile('print.cjs', PRINT_FILE_SCRIPT);
  const { nodePath } = context.tools;
  if (version.stdout.startsWith('v3.')) {
    const args = [script, folder.writeSecret(manifest)].map((value) => ({ name: '--post-renderer-args', value }));
    return ok({ flags: [{ name: '--post-renderer', value: nodePath }, ...args], options: {} });
  }
  const plugin = {
    apiVersion: 'v1',
    type: 'postrenderer/v1',
    name: PLUGIN_NAME,
    version: '1.0.0',
    runtime: 'subprocess',
    // The path to Node is passed in a variable, because Helm splits `command` at spaces before it expands variables.
    runtimeConfig: {
      platformCommand: [
        {
          command: '$CANARY_ROLLOUT_NODE',
          args: [script, folder.writeSecret([manifest, ...hookManifests].join('\n---\n'))],
        },
      ],
    },
  };
  folder.writeFile(`plugins/${PLUGIN_NAME}/plugin.yaml`, JSON.stringify(plugin));
  const extraEnv = { HELM_PLUGINS: `${folder.path}/plugins`, CANARY_ROLLOUT_NODE: nodePath };
  return ok({ flags: [{ name: '--post-renderer', value: PLUGIN_NAME }], options: { extraEnv } });
};
