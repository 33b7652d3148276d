import { HOMES, OF_CONTAINER, OF_METADATA, OF_POD } from '../../kube/objects/pod-fields.ts';
import { type Fields, fieldsOf, isFields, listOf } from '../../util/shape.ts';
import { quote } from '../text/words.ts';

type Path = readonly (string | number)[];
type Report = (path: Path, message: string) => void;

/** Maps and lists, which the values of charts often hold as texts. */
const STRUCTURED = [
  ...[...OF_METADATA, ...OF_POD, ...OF_CONTAINER].filter(
    (key) => !['serviceAccountName', 'terminationGracePeriodSeconds', 'image'].includes(key),
  ),
  'resources',
  'securityContext',
  'topologySpreadConstraints',
];

const LISTS = [
  'containers',
  'initContainers',
  'volumes',
  'imagePullSecrets',
  'tolerations',
  'env',
  'envFrom',
  'ports',
  'volumeMounts',
];

const checkLevel = (fields: Fields, path: Path, own: readonly string[], report: Report): void => {
  for (const [home, keys] of HOMES)
    for (const key of keys === own ? [] : keys.filter((one) => fields[one] != null))
      report([...path, key], `${quote(key)} is no field here; indent it so that it stands in \`${home}\``);
  // An empty one is what the values of charts have for none, and is left to the API server.
  for (const key of LISTS.filter((one) => isFields(fields[one]) && Object.keys(fields[one]).length > 0))
    report([...path, key], `${quote(key)} is a map, and a list is expected; begin each of its entries with \`- \``);
  for (const key of STRUCTURED.filter((one) => typeof fields[one] === 'string'))
    report(
      [...path, key],
      `${quote(key)} is a text, and a map or a list is expected; write it as YAML, without \`|\` or quotes, in a chart by \`toYaml\``,
    );
};

/**
 * Fields of a pod template that are indented wrongly or are texts, and ports without their number. The API server refuses
 * them, but says neither the line nor where they belong.
 */
export const checkFields = (template: Fields, report: Report): void => {
  const path = ['spec', 'template'];
  const podSpec = fieldsOf(template['spec']);
  checkLevel(template, path, [], report);
  checkLevel(fieldsOf(template['metadata']), [...path, 'metadata'], OF_METADATA, report);
  checkLevel(podSpec, [...path, 'spec'], OF_POD, report);
  for (const list of ['containers', 'initContainers'])
    for (const [index, container] of listOf(podSpec[list]).map(fieldsOf).entries()) {
      const at = [...path, 'spec', list, index];
      checkLevel(container, at, OF_CONTAINER, report);
      for (const [place, { containerPort }] of listOf(container['ports']).map(fieldsOf).entries()) {
        const text = typeof containerPort === 'string' ? `, but the text ${quote(containerPort)}` : '';
        if (containerPort == null || text !== '')
          report([...at, 'ports', place], `the port has no number${text}; write it as \`containerPort: 8080\``);
      }
    }
};
