// Reads the objects in the text of a manifest file, a kustomization or a chart.
import type { KubeObject } from '../../kube/objects/objects.ts';
import type { Tools } from '../../ports/application.ts';
import type { Result } from '../../util/units.ts';
import { parseObjects } from './documents.ts';

/** The problem begins with `file:line`. */
export const readObjects = async (
  _tools: Tools,
  file: string,
  text: string,
): Promise<Result<readonly KubeObject[], string>> => parseObjects(file, text);
