// SPDX-License-Identifier: Apache-2.0
// Tells whether the viewer may make a call, so that the pages offer no button, tab or section that the server would refuse.

import {session} from './session.js';

/** One or more permissions, and their resource. Without a resource, any one will do. @typedef {[string | string[], string?]} Need */

/** As in src/access/resource_pattern.h. @param {string} pattern @param {string} resource */
function covers(pattern, resource) {
  const parts = pattern.split('*').map((part) => part.replace(/[^\w/]/g, '\\$&'));
  return new RegExp(`^${parts.join('[^/]*')}(/|$)`).test(resource);
}

/** @param {Need} need @returns {boolean} */
export function may([permission, resource]) {
  if (Array.isArray(permission)) return permission.every((each) => may([each, resource]));
  const {viewer} = session;
  if (!viewer?.grants) return true;
  // A stored policy can grant more in Google's APIs, and `whoami` does not list those policies.
  if (viewer.iam_policies && !permission.startsWith('sluice.')) return true;
  return viewer.grants.some(
    (grant) => grant.permissions.includes(permission) && grant.resources.some((each) => !resource || covers(each, resource)),
  );
}

/** Whether the viewer may read Sluice's explanation of a resource. Google's roles may not. @param {string} name */
export const mayExplain = (name) => may(['sluice.resources.explain', name]);

/** Whether the viewer has a permission in the chosen project or, without one, in any. @param {string} permission */
export const mayHere = (permission) => may([permission, session.project && `projects/${session.project}`]);
