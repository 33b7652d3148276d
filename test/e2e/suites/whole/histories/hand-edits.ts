// Lists the changes that people and other programs make to the live objects, outside any release.
import { buildForeignReader, buildShopImage } from './application.ts';

export interface HandEdit {
  /** `files` is a field that the files set too, so the team's next server-side apply needs `--force-conflicts`. */
  readonly field: 'files' | 'own';
  readonly changesStablePods?: true;
  /** The edit is skipped if this object does not exist. */
  readonly needs?: string;
  /** Returns kubectl's arguments and standard input. `value` is new in the history. */
  readonly buildCommand: (value: string) => readonly [args: readonly string[], input?: object];
}

type KubectlCommand = ReturnType<HandEdit['buildCommand']>;

const patch = (object: string, body: object): KubectlCommand => [
  ['patch', object, '--type=merge', '--patch', JSON.stringify(body)],
];

const applyOnServer = (data: object): KubectlCommand => [
  ['apply', '--server-side', '--force-conflicts', '--field-manager=ops', '-f', '-'],
  { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' }, data },
];

export const HAND_EDITS = {
  'change-setting': { field: 'files', buildCommand: (value) => patch('configmap/settings', { data: { SIZE: value } }) },
  'apply-own-setting': { field: 'own', buildCommand: (value) => applyOnServer({ OPS: value }) },
  'rotate-key': { field: 'files', buildCommand: (value) => patch('secret/keys', { data: { MAIL: btoa(value) } }) },
  'add-key': { field: 'own', buildCommand: (value) => patch('secret/keys', { data: { EXTRA: btoa(value) } }) },
  'write-cursor': { field: 'own', buildCommand: (value) => patch('configmap/state', { data: { cursor: value } }) },
  'write-flag': {
    field: 'own',
    needs: 'ConfigMap/flags',
    buildCommand: (value) => patch('configmap/flags', { data: { OWN: value } }),
  },
  'use-flags': {
    field: 'own',
    needs: 'ConfigMap/flags',
    buildCommand: () => [['apply', '-f', '-'], buildForeignReader('flags')],
  },
  'annotate-web': {
    field: 'own',
    buildCommand: (value) => [['annotate', '--overwrite', 'deployment/web', `example.com/note=${value}`]],
  },
  'add-web-env': {
    field: 'own',
    changesStablePods: true,
    buildCommand: (value) => [['set', 'env', 'deployment/web', `DEBUG=${value}`]],
  },
  'change-web-env': {
    field: 'files',
    changesStablePods: true,
    buildCommand: (value) => [['set', 'env', 'deployment/web', `MODE=${value}`]],
  },
  'set-worker-image': {
    field: 'files',
    buildCommand: (value) => [['set', 'image', 'deployment/worker', `app=${buildShopImage(value)}`]],
  },
  'scale-worker': { field: 'files', buildCommand: () => [['scale', 'deployment/worker', '--replicas=2']] },
} as const satisfies Readonly<Record<string, HandEdit>>;

export type HandEditName = keyof typeof HAND_EDITS;

export const getHandEdit = (name: HandEditName): HandEdit => HAND_EDITS[name];
