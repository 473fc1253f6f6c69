package dev.quorate.manager.spec.codec;

import dev.quorate.manager.spec.value.Excerpt;
import dev.quorate.manager.spec.yaml.ProblemCollector;
import dev.quorate.manager.spec.yaml.YamlNode.Entry;
import dev.quorate.manager.spec.yaml.YamlNode.Mapping;
import dev.quorate.manager.spec.yaml.YamlNode.Scalar;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Moves the zone of `cron: CRON_TZ=Europe/Berlin 0 3 * * *` to the key `timeZone`. This happens
/// before decoding, so that the zone counts as written and is never replaced by an inherited one.
final class CronZones {
    private static final Pattern ZONED = Pattern.compile("(?s)\\s*+(?:CRON_)?TZ=(\\S*+)\\s*+(.*)");

    private CronZones() {}

    static Mapping split(Mapping document, ProblemCollector problems) {
        return split("", document, problems);
    }

    private static Mapping split(String path, Mapping mapping, ProblemCollector problems) {
        var entries = new ArrayList<Entry>();
        for (Entry entry : mapping.entries()) {
            String key = entry.key().text();
            if (entry.value() instanceof Mapping inner) {
                String innerPath = path + new Excerpt(key).unquoted() + ".";
                entries.add(new Entry(entry.key(), split(innerPath, inner, problems)));
            } else if (key.equals("cron") && entry.value() instanceof Scalar cron) {
                entries.addAll(splitCron(path + key, entry.key(), cron, mapping, problems));
            } else {
                entries.add(entry);
            }
        }
        return new Mapping(mapping.at(), entries);
    }

    private static List<Entry> splitCron(
            String path, Scalar key, Scalar cron, Mapping schedule, ProblemCollector problems) {
        Matcher zoned = ZONED.matcher(cron.text());
        if (!zoned.matches()) {
            return List.of(new Entry(key, cron));
        }
        var zone = new Scalar(cron.at(), zoned.group(1), false);
        var expression = new Entry(key, new Scalar(cron.at(), zoned.group(2), false));
        Optional<Entry> written = schedule.entry("timeZone");
        if (written.isEmpty()) {
            return List.of(expression, new Entry(new Scalar(key.at(), "timeZone", true), zone));
        }
        if (written.get().value() instanceof Scalar other && !other.text().equals(zone.text())) {
            problems.add(
                    cron.at(),
                    path,
                    "names the time zone %s, but timeZone is %s"
                            .formatted(Excerpt.of(zone.text()), Excerpt.of(other.text())),
                    "remove one of them");
        }
        return List.of(expression);
    }
}
