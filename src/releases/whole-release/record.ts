// Reads what the last whole release recorded on stable. The CLI loads this file without the rest of the folder.
export { readRecordToUndo, readReleaseRecord } from './objects/record.ts';
