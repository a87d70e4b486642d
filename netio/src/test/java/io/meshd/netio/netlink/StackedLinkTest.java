package io.meshd.netio.netlink;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class StackedLinkTest {
    /** A VLAN on a bridge of a bond, beside the ports of a container and a virtual machine. */
    private static final List<StackedLink> HOST = List.of(link(1, "", 3, 0), link(2, "", 3, 0), link(3, "bond", 4, 0),
            link(4, "bridge", 0, 0), link(5, "vlan", 0, 4), link(6, "veth", 4, 0), link(7, "tun", 4, 0),
            link(8, "", 9, 0), link(9, "openvswitch", 0, 0), link(10, "openvswitch", 0, 0), link(11, "macvlan", 0, 0));

    private static StackedLink link(int index, String kind, int master, int parent) {
        return new StackedLink(new Link(index, "if" + index, 1, 1_500, kind, 1), master, parent, List.of());
    }

    private static List<Integer> cards(int index) {
        return StackedLink.cards(index, HOST).stream().map(one -> one.link().index()).toList();
    }

    @Test
    void findsTheCardsBelowEachKindOfInterface() {
        assertThat(cards(1)).containsExactly(1);
        assertThat(cards(5)).containsExactly(1, 2);
        assertThat(cards(10)).containsExactly(8);
        assertThat(cards(11)).isEmpty();
    }
}
