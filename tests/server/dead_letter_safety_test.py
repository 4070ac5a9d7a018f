# SPDX-License-Identifier: Apache-2.0
"""Dead letters of messages do not vanish through a search or through the expiration of their subscription."""

from commands import CommandTest
from pubsub import SOON
from server import wait_for_value


class DeadLetterSafety(CommandTest):
    def advance(self, days):
        self.call("POST", "/admin/v1/time:advance", {"by": f"{days * 86400}s"})

    def names(self):
        found = self.call("GET", "/v1/projects/local/subscriptions")["subscriptions"]
        return {each["name"].rpartition("/")[2] for each in found}

    def test_a_search_does_not_match_a_part_of_an_added_name(self):
        self.serve()
        self.subscription(["delivery.delayed", "invoice.paid"])
        self.sluice("consume", "jobs", "--until-empty", "--idle", "1s", "--", "sh", "-c", "exit 65", code=None)
        for text, count in (("delivery", 1), ("source", 0), ("reason", 0), ("job", 2), ("Subscription=jo", 2)):
            self.assertEqual(len(self.rows("subscriptions", "dead-letters", "list", "jobs", "--search", text)), count, text)

    def survivors(self, *flags):
        self.serve("--virtual-time", *flags)
        self.subscription([], "--expiration-period", "never")
        self.sluice("subscriptions", "create", "chosen", "--topic", "dead", "--expiration-period", "30d")
        self.sluice("subscriptions", "create", "stored", "--topic", "dead", "--expiration-period", "31d")  # as 0.9.0 did
        self.sluice("subscriptions", "create", "quiet", "--topic", "jobs")
        self.sluice("subscriptions", "create", "unused", "--topic", "jobs", "--expiration-period", "31d")
        for days, reasons in ((23, []), (2, ["EXPIRES_SOON"])):
            self.advance(days)
            [found] = self.rows("explain", "subscriptions/unused")
            self.assertEqual((found["status"], [each["reason"] for each in found["warnings"]]), ("HEALTHY", reasons))
        self.advance(7)
        return wait_for_value(self.names, lambda names: "unused" not in names, SOON)

    def test_subscriptions_without_a_period_and_collectors_with_31_days_do_not_expire(self):
        self.assertEqual(self.survivors(), {"jobs", "dead", "stored", "quiet"})

    def test_in_strict_mode_they_do(self):
        self.assertEqual(self.survivors("--strict"), {"jobs"})
