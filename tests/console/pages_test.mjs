// SPDX-License-Identifier: Apache-2.0

// Uses the web pages of the real server in Chromium, with 100,000 tasks and hostile texts: each button, by mouse
// and keyboard, in both colour schemes. Each page and each kind of dialog is checked for accessibility.
//
// Run: node pages_test.mjs --server BINARY --modules FOLDER
// FOLDER has the packages of tools/deps/pages. Exit code 77: there is no Chromium.
// The suites run in this order: the last one looks at the resources of the others.
import './story_suite.mjs';
import './webhooks_suite.mjs';
import './keys_suite.mjs';
import './support_suite.mjs';
import './laptop_suite.mjs';
import './queues_suite.mjs';
import './pubsub_suite.mjs';
import './jobs_suite.mjs';
import './pointer_suite.mjs';
import './forms_suite.mjs';
import './lists_suite.mjs';
import './updates_suite.mjs';
import './status_suite.mjs';
import './letters_suite.mjs';
import './task_edit_suite.mjs';
import './copies_suite.mjs';
import './edits_suite.mjs';
import './age_suite.mjs';
import './way_suite.mjs';
import './shards_suite.mjs';
import './frame_suite.mjs';
