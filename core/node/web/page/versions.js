// What the list of a job's versions says beyond each change.

/**
 * The number of the newest earlier version with the same settings, as after a rollback; else 0.
 * @param {any[]} versions the newest first @param {number} index
 */
export function returnsTo(versions, index) {
  const wanted = new Map(); // of the fields that differ between the two versions
  for (const {version, changes} of versions.slice(index)) {
    if (!changes) break;
    for (const change of changes.filter((one) => one.field !== "/enabled")) {
      const [from, to] = [change.from, change.to].map((one) => JSON.stringify(one ?? null));
      if (from === to) return 0; // a masked secret
      if (!wanted.has(change.field)) wanted.set(change.field, to);
      else if (wanted.get(change.field) === from) wanted.delete(change.field);
    }
    if (wanted.size === 0) return version === versions[index].version ? 0 : version - 1;
  }
  return 0;
}
