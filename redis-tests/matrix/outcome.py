"""How a journey ends."""
from cluster_under_test import ReplyError


class Refused(Exception):
    """The journey does not exist in this set-up; the text is the reason, as the manual's table has it."""


def expect_refusal(node, command, words, reason):
    try:
        reply = node.call(*command)
    except ReplyError as error:
        assert words in str(error), f"{command[0]} is refused for another reason: {error}"
        raise Refused(reason) from None
    raise AssertionError(f"{command[0]} is not refused: {reply!r:.200}")


def recovered(setup):
    """What looks whole after a recovery may not be what the next start finds."""
    setup.assert_same("after the journey")
    setup.cool()
    setup.save_and_restart()
    setup.assert_same("after a save and a restart")
