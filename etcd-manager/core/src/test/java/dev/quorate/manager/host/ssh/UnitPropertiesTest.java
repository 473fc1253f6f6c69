package dev.quorate.manager.host.ssh;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;

/// `SystemdVersionsTest` has recorded output. The forms here follow systemd's source.
class UnitPropertiesTest {
    private static List<String> environment(String value) {
        return UnitProperties.parse("Environment=" + value).list("Environment");
    }

    @Test
    void quotesWithinAnElementAreLiteral() {
        assertThat(environment("A=it's B=\"b\" C=it's"))
                .containsExactly("A=it's", "B=\"b\"", "C=it's");
    }

    @Test
    void reversesEscapes() {
        assertThat(environment("\"A=1\\n2\\\\n\" \"B=[unprintable] \\303\\274\""))
                .containsExactly("A=1\n2\\n", "B=[unprintable] ü");
    }

    /// systemd 246 and 247 print a line break as it is.
    @ParameterizedTest
    @ValueSource(strings = {"A=secret [unprintable]", "[unprintable]", "\"A=secret\nline\" B=b"})
    void elementThatCannotBeReadIsNotAbsent(String value) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> environment(value))
                .withMessageContaining("has a value of Environment")
                .withMessageNotContaining("secret");
    }

    @Test
    void managedHostReportsADropInWithASpaceInItsName() {
        String path = "/etc/systemd/system/a.service.d/my settings.conf";

        assertThat(
                        ServerFacts.addedDropIns(
                                "a.service", "/lib/service.d/all.conf \"" + path + "\""))
                .containsExactly("the drop-in " + path + " was added");
        assertThat(ServerFacts.addedDropIns("a.service", "[unprintable]"))
                .singleElement()
                .asString()
                .startsWith("a drop-in may have been added");
    }
}
