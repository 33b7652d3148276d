// Builds the part of the spec that comes from the `manifest` input.

import { getManifestPodTemplate } from '../../base/kube/manifest.ts';
import type { Manifest, ManifestObject } from '../../base/model/spec.ts';
import { asRecord, asString } from '../../base/util/shape.ts';
import type { ConfigReader } from '../reader/fields.ts';
import { quoteUserValue } from '../text/words.ts';
import type { LocatedManifestObject } from './manifest-documents.ts';
import { type ManifestFile, readManifestFileObjects } from './manifest-file.ts';
import { type ManifestTarget, selectTargetDeployment } from './manifest-target.ts';
import { applyImagesAndCheckTemplate, copyAsJson } from './manifest-template.ts';
import { warnOfSuspectPodTemplate } from './manifest-warnings.ts';

/**
 * Reads `manifest` and selects the target Deployment. Returns null if the input is unset, or if the file or Deployment
 * could not be found, which is reported.
 */
export const readManifestInput = (reader: ConfigReader, target: ManifestTarget | null): Manifest | null => {
  const file = readManifestFileObjects(reader);
  if (file === null || target === null) return null;
  const selection = selectTargetDeployment(file, target, reader.hasExternalController === true);
  if (!selection.ok) {
    reader.report(selection.problem.position, selection.problem.message, selection.problem.rule);
    return null;
  }

  const deployment = applyImagesAndCheckTemplate(selection.value, target, reader.report);
  const manifest = buildManifestSpec(file, selection.value, deployment);

  const inputImages = target.images.map(({ image }) => image);
  warnOfSuspectPodTemplate(getManifestPodTemplate(manifest), inputImages, (rule, message) =>
    reader.warn(rule, `${quoteUserValue(file.path)}: ${message}`),
  );
  return manifest;
};

const buildManifestSpec = (
  { path: file, objects }: ManifestFile,
  selected: LocatedManifestObject,
  deployment: Manifest['deployment'],
): Manifest => {
  const getLineAndColumn = (...path: readonly string[]) => {
    const { line, column } = selected.locate(path);
    return { line: line ?? 1, column: column ?? 1 };
  };
  return {
    file,
    deployment,
    namespace: selected.namespace,
    positions: {
      deployment: getLineAndColumn(),
      namespace: getLineAndColumn('metadata', 'namespace'),
      selector: getLineAndColumn('spec', 'selector'),
      template: getLineAndColumn('spec', 'template'),
    },
    otherObjects: objects.filter((object) => object !== selected && !isHelmTestHook(object)).map(toSavedManifestObject),
  };
};

/**
 * Detects Helm test hooks, which `helm template` prints but only `helm test` creates:
 * https://helm.sh/docs/topics/chart_tests/
 */
const isHelmTestHook = ({ content }: LocatedManifestObject): boolean =>
  /^test(?:-success|-failure)?$/.test(
    asString(asRecord(asRecord(content['metadata'])['annotations'])['helm.sh/hook']) ?? '',
  );

/**
 * For each kind of object in the manifest besides the released Deployment, the fields that are saved for comparison
 * with the cluster. The content of Secrets and of unlisted kinds is never saved.
 */
const COMPARED_FIELDS_BY_KIND: Readonly<Record<string, readonly string[]>> = {
  'v1 ConfigMap': ['data', 'binaryData'],
  'v1 Service': ['spec'],
  'apps/v1 Deployment': ['spec'],
  'apps/v1 StatefulSet': ['spec'],
  'apps/v1 DaemonSet': ['spec'],
  'batch/v1 CronJob': ['spec'],
  'networking.k8s.io/v1 Ingress': ['spec'],
  'gateway.networking.k8s.io/v1 HTTPRoute': ['spec'],
};

const toSavedManifestObject = ({ content, kind, name, namespace, locate }: LocatedManifestObject): ManifestObject => {
  const apiVersion = asString(content['apiVersion']) ?? '';
  const members = COMPARED_FIELDS_BY_KIND[`${apiVersion} ${kind}`];
  const presentMembers = members?.filter((member) => content[member] != null);
  return {
    apiVersion,
    kind,
    namespace,
    name,
    line: locate([]).line ?? 1,
    content:
      presentMembers === undefined
        ? null
        : Object.fromEntries(presentMembers.map((member) => [member, copyAsJson(content[member])])),
  };
};
