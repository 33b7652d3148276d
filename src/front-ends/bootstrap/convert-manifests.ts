// Uses kubectl or Helm to convert manifests that the built-in parser rejects. The configuration is parsed twice,
// because the parser cannot run programs. The first pass finds those manifests, and the second uses their conversions.

import { createLocalTools } from '../../adapters/system/tools.ts';
import type { Conversions } from '../../base/kube/manifests/read.ts';
import type { ConfigResult } from '../../config/result.ts';
import { convertUnparsedYaml } from '../../releases/whole-release/manifests.ts';
import { loadConfiguration } from './configure.ts';
import type { Invocation } from './invocation.ts';

/**
 * Loads the configuration, converting manifests where needed. The returned invocation includes the conversions, for
 * code that parses the configuration again.
 */
export const loadConfigurationWithConversions = async (
  run: Invocation,
): Promise<{ readonly run: Invocation; readonly config: ConfigResult }> => {
  const unparsedManifests = new Set<string>();
  const config = loadConfiguration({ ...run, findConversions: (text) => void unparsedManifests.add(text) });
  // A command such as `abort` does not need the manifest, and must not wait for kubectl or Helm.
  if (unparsedManifests.size === 0 || config.kind === 'control') return { run, config };

  const { context, env } = run;
  const workspace = context.workspace ?? process.cwd();
  const tools = createLocalTools({ workspace, tempFolder: context.tempFolder, env, exportKubeconfig: () => '' });
  const conversions = new Map<string, Conversions>();
  for (const text of unparsedManifests) conversions.set(text, await convertUnparsedYaml(tools, text));
  const runWithConversions: Invocation = { ...run, findConversions: (text) => conversions.get(text) };
  return { run: runWithConversions, config: loadConfiguration(runWithConversions) };
};
