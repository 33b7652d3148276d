// Builds the spec for a release from the parsed inputs.

import type { ImageChange, Spec } from '../base/model/spec.ts';
import { relativiseMetricUrls } from './endpoints/web.ts';
import { warnOfOffsetsOlderThanPods } from './metrics/measurement-timing.ts';
import type { ParsedInputs } from './parsed-inputs.ts';
import { readMetricSources } from './providers/providers.ts';
import { type ConfigReader, locateInput, requireInput } from './reader/fields.ts';
import { readNamespaceInput, readObjectNameInput } from './reader/object-names.ts';
import { checkInputCombinations } from './release/conflicts.ts';
import { readExternalControllerSettings } from './release/external-controller.ts';
import { resolveKnativeRoute } from './release/knative.ts';
import { readManifestInput } from './release/manifest.ts';
import { explainUninferableDeployment, inferDeploymentFromManifest } from './release/manifest-target.ts';
import { usesHelmOrApply } from './release/whole-release.ts';
import { withDefaultRule } from './text/reporter.ts';

/**
 * The `image` input may be empty because GitHub drops job outputs that contain a secret:
 * https://docs.github.com/en/enterprise-server@3.15/actions/writing-workflows/choosing-what-your-workflow-does/passing-information-between-jobs
 */
const DROPPED_OUTPUT_HINT =
  '. In CI, the output of another job is dropped if it contains a secret, such as a registry name';

/**
 * Builds the spec for `run`, `plan` or `rollback`, and checks the constraints between inputs. Returns null if a
 * required input is missing or invalid, which is reported.
 */
export const buildReleaseSpec = (reader: ConfigReader, inputs: ParsedInputs, command: Spec['command']): Spec | null => {
  const { splitBy, images: inputImages, steps, metrics: parsedMetrics, provider, ...rest } = inputs;
  const usesManifest = command !== 'rollback' && reader.getInput('manifest') !== null;

  const images = resolveReleasedImages(reader, command, inputImages);
  const deployment = readTargetDeployment(reader, usesManifest, images ?? []);
  const namespace = readNamespaceInput(reader);
  const imagePosition = locateInput(reader, 'image');
  const manifestTarget = deployment === null ? null : { deployment, namespace, images: images ?? [], imagePosition };
  const manifest = usesManifest ? readManifestInput(withDefaultRule('invalid-manifest', reader), manifestTarget) : null;

  const providerReader = withDefaultRule('invalid-provider', reader);
  const providers = { ...readMetricSources(providerReader), ...(provider && { provider }) };
  let metrics = parsedMetrics;
  if (metrics !== null) {
    metrics = relativiseMetricUrls(providerReader, metrics, providers.webEndpoint);
    warnOfOffsetsOlderThanPods(metrics, reader.warn);
  }

  const conflictReader = withDefaultRule('conflicting-inputs', reader);
  checkInputCombinations(conflictReader, { ...inputs, metrics, providers, deployment });
  const knativeFields = resolveKnativeRoute(conflictReader, inputs, command, deployment);
  const controllerFields = readExternalControllerSettings(reader, manifest);

  if (images === null || deployment === null || steps === null || metrics === null) return null;
  if (usesManifest && manifest === null) return null;
  return {
    command,
    images,
    deployment,
    namespace,
    steps,
    metrics,
    providers,
    ...rest,
    manifest,
    ...knativeFields,
    ...controllerFields,
  };
};

/**
 * Returns the images to release. The list is empty if the previous version, a manifest or a chart defines them. Returns
 * null if `image` is missing or invalid, which is reported.
 */
const resolveReleasedImages = (
  reader: ConfigReader,
  command: Spec['command'],
  inputImages: ParsedInputs['images'],
): ParsedInputs['images'] => {
  if (command === 'rollback') {
    rejectVersionInputsForRollback(withDefaultRule('conflicting-inputs', reader));
    return [];
  }
  if (reader.getInput('image') !== null) return inputImages;
  if (reader.getInput('manifest') !== null || usesHelmOrApply(reader)) return [];
  if (!reader.isPossiblyUnread('apply')) requireInput(reader, 'image', DROPPED_OUTPUT_HINT);
  return null;
};

/** Reads `deployment`, or infers it from the manifest. Returns null if it is missing or invalid, which is reported. */
const readTargetDeployment = (
  reader: ConfigReader,
  usesManifest: boolean,
  images: readonly ImageChange[],
): string | null => {
  if (reader.getInput('deployment') !== null) return readObjectNameInput(reader, 'deployment', 'subdomain');
  if (!usesManifest) {
    requireInput(reader, 'deployment');
    return null;
  }
  const inferredName = inferDeploymentFromManifest(reader, images);
  if (inferredName !== null) return inferredName;
  // `hint` is null if the manifest could not be read. That error is reported elsewhere, so the missing `deployment` is
  // not reported as well.
  const hint = explainUninferableDeployment(reader, images);
  if (hint !== null) requireInput(reader, 'deployment', hint);
  return null;
};

/**
 * Rejects the `image` and `manifest` inputs for `rollback`, which restores the previous version. In the config file
 * they only cause a warning, because other commands share that file.
 */
const rejectVersionInputsForRollback = (reader: ConfigReader): void => {
  for (const [name, noun] of [
    ['image', 'image'],
    ['manifest', 'file'],
  ] as const) {
    const input = reader.getInput(name);
    if (input?.source === 'input')
      reader.report(
        input.tree.place,
        `\`${name}\` cannot be combined with \`rollback\`, which restores the previous version. Remove it, or use \`run\` to release this ${noun}`,
      );
    if (input?.source === 'file')
      reader.warn(
        'rollback-ignores-version',
        `\`rollback\` restores the previous version and ignores \`${name}\` in the config file`,
      );
  }
};
